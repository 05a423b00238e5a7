using System.Collections.Immutable;

namespace Broker.Chaos.Reports.Charts;

/// <summary>A lane for each kind of fault, with a bar for each injection.</summary>
internal static class FaultLanes
{
    public static void Draw(Drawing drawing, ImmutableArray<FaultWindow> faults)
    {
        foreach (var windows in faults.GroupBy(window => window.Name))
        {
            double top = drawing.Lane(windows.Key);
            foreach (FaultWindow window in windows)
            {
                drawing.Bar("fault", window.From, window.To, top, Drawing.LaneHeight, Describe(window));
            }
        }

        drawing.Top += 12;
    }

    private static string Describe(FaultWindow window) =>
        $"{window.Name}, {Text.Clock(window.From)} to {Text.Clock(window.To)}\n{window.Victims}\n" +
        (window.Deeds.Length > 0 ? $"{window.Deeds}\n" : "") +
        $"longest unavailability {Text.Of(window.LongestOutage)}";
}
