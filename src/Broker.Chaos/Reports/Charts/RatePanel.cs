namespace Broker.Chaos.Reports.Charts;

/// <summary>Operations per second.</summary>
internal static class RatePanel
{
    public const double Height = 150;

    public static void Draw(Drawing drawing, Slice[] slices)
    {
        double top = drawing.Top;
        double floor = top + Height;
        double most = Round(slices.Max(slice => Math.Max(slice.Writes, Math.Max(slice.Reads, slice.Undone))));
        for (int part = 0; part <= 4; part++)
        {
            double y = floor - Height * part / 4;
            drawing.Line("grid", drawing.Left, y, Drawing.Right, y);
            drawing.Label("tick end", drawing.Left - 8, y + 4, $"{most * part / 4:0.#}");
        }

        IEnumerable<(double X, double Y)> Points(Func<Slice, double> figure) => slices.Select((slice, at) => (
            drawing.Left + (Drawing.Right - drawing.Left) * (at + 0.5) / slices.Length,
            floor - Height * figure(slice) / most));

        drawing.Path("area writes", Points(slice => slice.Writes), closedAt: floor);
        drawing.Path("line writes", Points(slice => slice.Writes));
        drawing.Path("line reads", Points(slice => slice.Reads));
        drawing.Path("area undone", Points(slice => slice.Undone), closedAt: floor);
        drawing.Path("line undone", Points(slice => slice.Undone));
        drawing.Label("name", 0, top + 12, "per second");
        Legend(drawing, top + 34);
        drawing.Top = floor;
    }

    /// <summary>Rounds up to a number whose quarters make short labels.</summary>
    public static double Round(double most)
    {
        double unit = Math.Pow(10, Math.Floor(Math.Log10(Math.Max(1, most))));
        return Array.Find([1, 2, 4, 6, 8, 10], factor => factor * unit >= most) * unit;
    }

    private static void Legend(Drawing drawing, double top)
    {
        (string Style, string Text)[] lines = [("writes", "written"), ("reads", "read"), ("undone", "errors")];
        for (int at = 0; at < lines.Length; at++)
        {
            double y = top + 18 * at;
            drawing.Line($"line {lines[at].Style}", 0, y, 14, y);
            drawing.Label("key", 20, y + 4, lines[at].Text);
        }
    }
}
