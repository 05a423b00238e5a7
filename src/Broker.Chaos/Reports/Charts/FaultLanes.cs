using System.Collections.Immutable;

namespace Broker.Chaos.Reports.Charts;

/// <summary>A lane for each kind of fault, with a bar for each time that it was on.</summary>
internal static class FaultLanes
{
    private const double Lane = 20;
    private const double Bar = 12;

    public static void Draw(Drawing drawing, ImmutableArray<FaultWindow> faults)
    {
        foreach (var windows in faults.GroupBy(window => window.Name))
        {
            double top = drawing.Top + (Lane - Bar) / 2;
            drawing.Label("name end", Drawing.Left - 10, top + Bar - 2, windows.Key);
            drawing.Box("lane", Drawing.Left, Drawing.Right - Drawing.Left, top, Bar);
            foreach (FaultWindow window in windows)
            {
                drawing.Bar("fault", window.From, window.To, top, Bar, Describe(window));
            }

            drawing.Top += Lane;
        }

        drawing.Top += 12;
    }

    private static string Describe(FaultWindow window) =>
        $"{window.Name}, {Text.Clock(window.From)} to {Text.Clock(window.To)}\n{window.Victims}\n" +
        (window.Deeds.Length > 0 ? $"{window.Deeds}\n" : "") +
        $"longest unavailability {Text.Of(window.LongestOutage)}";
}
