using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports.Charts;

/// <summary>
/// The picture of a run: faults above, then what clients got done and how fast, then who led each key and when
/// nothing could be written to it.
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
        Drawing drawing = new(duration);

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

    /// <summary>Where any fault is on, once.</summary>
    private static void DrawShades(Drawing drawing, ImmutableArray<FaultWindow> faults, double top, double bottom)
    {
        long shaded = 0;
        foreach (FaultWindow fault in faults.Where(fault => fault.To > shaded))
        {
            drawing.Bar("shade", Math.Max(fault.From, shaded), fault.To, top, bottom - top);
            shaded = fault.To;
        }
    }

    /// <summary>Invisible stripes that tell their figures to who points at them.</summary>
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

    /// <summary>Seconds between two marks, so that there are a dozen at most.</summary>
    private static int StepFor(long duration) =>
        Array.Find(Steps, step => duration / Second / step <= Marks) is > 0 and var found ? found : Steps[^1];
}
