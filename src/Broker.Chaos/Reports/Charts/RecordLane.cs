namespace Broker.Chaos.Reports.Charts;

/// <summary>A lane with a mark for each step of the traced record.</summary>
internal static class RecordLane
{
    private const double MarkWidth = 4;

    public static string LabelOf(RecordTrace trace) => $"record {trace.Id}";

    /// <returns>The time of the record's last step, if it has one.</returns>
    public static long? Draw(Drawing drawing, RecordTrace trace)
    {
        double top = drawing.Lane(LabelOf(trace), "traced");
        long? last = null;
        foreach (TraceStep step in trace.Steps)
        {
            if (step.Time is not { } time || step.Event == TraceStep.Fault)
                continue;
            string title = $"{step.Clock} {step.Event}\n{step.Detail}";
            drawing.Box("traced", drawing.X(time) - MarkWidth / 2, MarkWidth, top, Drawing.LaneHeight, title);
            last = time;
        }

        return last;
    }
}
