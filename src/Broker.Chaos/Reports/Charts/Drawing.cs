using System.Globalization;
using System.Text;

namespace Broker.Chaos.Reports.Charts;

/// <summary>
/// An SVG chart with time from left to right, filled from the top. The page's style sheet sets the colours.
/// </summary>
/// <param name="labels">The labels of its lanes, which determine the left margin.</param>
internal sealed class Drawing(long duration, IEnumerable<string> labels)
{
    public const int Width = 1160;
    public const double LaneHeight = 12;

    /// <summary>Leaves space for half of the last label on the time axis.</summary>
    public const int Right = Width - 32;

    private const double MinLabelWidth = 120;
    private const double LabelGap = 10;
    private const double LineHeight = 14;

    private readonly StringBuilder _shapes = new();

    public double Left { get; } =
        labels.SelectMany(Labels.Wrap).Select(Labels.WidthOf).Append(MinLabelWidth).Max() + LabelGap;

    /// <summary>Where the next panel goes.</summary>
    public double Top { get; set; }

    public double X(long nanoseconds) =>
        Left + (Right - Left) * Math.Min(1, (double)nanoseconds / Math.Max(1, duration));

    /// <summary>Adds an empty lane, and returns its top.</summary>
    public double Lane(string label, string style = "")
    {
        double top = Top + 4;
        Box("lane", Left, Right - Left, top, LaneHeight);
        foreach (string line in Labels.Wrap(label))
        {
            Top += LineHeight;
            Label($"name end {style}".TrimEnd(), Left - LabelGap, Top, line);
        }

        Top += 6;
        return top;
    }

    /// <param name="title">The tooltip.</param>
    public void Bar(string style, long from, long to, double top, double height, string? title = null) =>
        Box(style, X(from), Math.Max(1.5, X(to) - X(from)), top, height, title);

    public void Box(string style, double x, double width, double top, double height, string? title = null)
    {
        Add($"<rect class=\"{style}\" x=\"{x:0.#}\" y=\"{top:0.#}\" width=\"{width:0.##}\" height=\"{height:0.#}\">");
        Add($"{(title is null ? "" : $"<title>{Text.Html(title)}</title>")}</rect>\n");
    }

    public void Line(string style, double x1, double y1, double x2, double y2) =>
        Add($"<line class=\"{style}\" x1=\"{x1:0.#}\" y1=\"{y1:0.#}\" x2=\"{x2:0.#}\" y2=\"{y2:0.#}\"/>\n");

    public void Label(string style, double x, double y, string text) =>
        Add($"<text class=\"{style}\" x=\"{x:0.#}\" y=\"{y:0.#}\">{Text.Html(text)}</text>\n");

    public void Path(string style, IEnumerable<(double X, double Y)> points, double? closedAt = null)
    {
        var all = points.ToList();
        if (all.Count == 0)
        {
            return;
        }

        Add($"<path class=\"{style}\" d=\"M");
        Add($"{string.Join('L', all.Select(point => Invariant($"{point.X:0.#} {point.Y:0.#}")))}");
        if (closedAt is { } floor)
        {
            Add($"L{all[^1].X:0.#} {floor:0.#}L{all[0].X:0.#} {floor:0.#}Z");
        }

        Add($"\"/>\n");
    }

    public override string ToString() => Invariant(
        $"<svg viewBox=\"0 0 {Width} {Top:0}\" role=\"img\" aria-label=\"The run over time\">\n{_shapes}</svg>\n");

    private void Add(FormattableString shape) => _shapes.Append(shape.ToString(CultureInfo.InvariantCulture));

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
