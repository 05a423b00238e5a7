using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports.Charts;

/// <summary>
/// The chart of a run, from the top: the traced record, faults, throughput, latency, and the leaders of each key.
/// </summary>
internal static class Timeline
{
    private const int MaxSlices = 220;
    private const int MinSlices = 12;
    private const int WritesPerSlice = 10;
    private const int Marks = 12;
    private const long Second = 1_000_000_000;
    private const double Gap = 26;
    private const double AxisHeight = 24;

    private static readonly int[] Steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400];

    public static string Draw(Report report)
    {
        History history = report.History;
        long duration = history.Operations.IsEmpty ? 1 : history.Operations[^1].Time;
        ImmutableArray<FaultWindow> faults = report.Faults;
        Slice[] slices = Slices.Of(history, SliceCountFor(history));
        RecordTrace? trace = report.Facts.Trace;
        Drawing drawing = new(
            duration, faults.Select(fault => fault.Name).Append(trace is null ? "" : RecordLane.LabelOf(trace)));

        long? traced = trace is null ? null : RecordLane.Draw(drawing, trace);
        FaultLanes.Draw(drawing, faults);
        double top = drawing.Top;
        double bottom = top + RatePanel.Height + Gap + LatencyPanel.Height;
        DrawShades(drawing, faults, top, bottom);
        int step = StepFor(duration);
        for (long second = 0; second * Second <= duration; second += step)
        {
            drawing.Line("grid", drawing.X(second * Second), top, drawing.X(second * Second), bottom);
        }

        RatePanel.Draw(drawing, slices);
        drawing.Top += Gap;
        LatencyPanel.Draw(drawing, slices);
        if (traced is { } time)
            drawing.Line("marker", drawing.X(time), Drawing.LaneHeight, drawing.X(time), bottom);
        Describe(drawing, slices, duration, top, bottom);
        drawing.Top += Gap / 2;
        LeaderLanes.Draw(drawing, history, duration);
        drawing.Top += AxisHeight;
        for (long second = 0; second * Second <= duration; second += step)
        {
            drawing.Label("tick middle", drawing.X(second * Second), drawing.Top - 6, Text.Clock(second * Second));
        }

        return drawing.ToString();
    }

    /// <summary>At a low rate, slices are longer, so that each has enough writes for a rate and a median.</summary>
    private static int SliceCountFor(History history) => Math.Clamp(
        history.CompletionsOf(Outages.IsWrite).Take(MaxSlices * WritesPerSlice).Count() / WritesPerSlice,
        MinSlices,
        MaxSlices);

    /// <summary>Shades the periods with an active fault. Overlapping faults share one shade.</summary>
    private static void DrawShades(Drawing drawing, ImmutableArray<FaultWindow> faults, double top, double bottom)
    {
        long shaded = 0;
        foreach (FaultWindow fault in faults.Where(fault => fault.To > shaded))
        {
            drawing.Bar("shade", Math.Max(fault.From, shaded), fault.To, top, bottom - top);
            shaded = fault.To;
        }
    }

    /// <summary>Adds an invisible stripe with a tooltip for each slice.</summary>
    private static void Describe(Drawing drawing, Slice[] slices, long duration, double top, double bottom)
    {
        for (int at = 0; at < slices.Length; at++)
        {
            Slice slice = slices[at];
            long from = duration * at / slices.Length;
            drawing.Bar(
                "stripe",
                from,
                duration * (at + 1) / slices.Length,
                top,
                bottom - top,
                $"{Text.Clock(from)}\n" +
                $"{slice.Writes:0} writes/s, {slice.Reads:0} reads/s, {slice.Undone:0} errors/s\n" +
                $"p50 {Text.Of(slice.Median)}, p99 {Text.Of(slice.Slowest)}, max {Text.Of(slice.Longest)}");
        }
    }

    /// <summary>The seconds between two ticks of the time axis.</summary>
    private static int StepFor(long duration) =>
        Array.Find(Steps, step => duration / Second / step <= Marks) is > 0 and var found ? found : Steps[^1];
}
