namespace Broker.Chaos.Reports.Charts;

/// <summary>The latency of acknowledged writes, on a logarithmic scale.</summary>
internal static class LatencyPanel
{
    public const double Height = 150;

    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(0.1);
    private static readonly string[] Decades = ["0.1 ms", "1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s"];

    public static void Draw(Drawing drawing, Slice[] slices)
    {
        double top = drawing.Top;
        double floor = top + Height;
        int decades = Math.Clamp((int)Math.Ceiling(Log(slices.Max(slice => slice.Longest))), 2, Decades.Length - 1);
        for (int decade = 0; decade <= decades; decade++)
        {
            double y = floor - Height * decade / decades;
            drawing.Line("grid", drawing.Left, y, Drawing.Right, y);
            drawing.Label("tick end", drawing.Left - 8, y + 4, Decades[decade]);
        }

        // A line ends where nothing was acknowledged.
        void Plot(string style, Func<Slice, TimeSpan> figure)
        {
            List<(double X, double Y)> points = [];
            for (int at = 0; at <= slices.Length; at++)
            {
                if (at < slices.Length && figure(slices[at]) > TimeSpan.Zero)
                {
                    points.Add((
                        drawing.Left + (Drawing.Right - drawing.Left) * (at + 0.5) / slices.Length,
                        floor - Height * Math.Min(1, Log(figure(slices[at])) / decades)));
                }
                else
                {
                    // A path of one point would be invisible.
                    if (points is [var (x, y)])
                        drawing.Line(style, x - 2, y, x + 2, y);
                    drawing.Path(style, points);
                    points.Clear();
                }
            }
        }

        Plot("line longest", slice => slice.Longest);
        Plot("line slowest", slice => slice.Slowest);
        Plot("line median", slice => slice.Median);
        drawing.Label("name", 0, top + 12, "latency");
        (string Style, string Text)[] lines = [("longest", "max"), ("slowest", "p99"), ("median", "p50")];
        for (int at = 0; at < lines.Length; at++)
        {
            double y = top + 34 + 18 * at;
            drawing.Line($"line {lines[at].Style}", 0, y, 14, y);
            drawing.Label("key", 20, y + 4, lines[at].Text);
        }

        drawing.Top = floor;
    }

    /// <summary>The number of decades above the bottom of the scale.</summary>
    private static double Log(TimeSpan time) => time <= Least ? 0 : Math.Log10(time / Least);
}
