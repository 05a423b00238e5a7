using System.Globalization;
using System.Text;

namespace Broker.Chaos.Reports.Charts;

/// <summary>
/// An SVG picture with time from left to right, filled from the top. Colours are classes that the page's style sheet
/// knows, so that it suits light and dark.
/// </summary>
internal sealed class Drawing(long duration)
{
    public const int Width = 1160;
    public const int Left = 120;
    public const int Right = Width - 16;

    private readonly StringBuilder _shapes = new();

    /// <summary>Where the next panel goes.</summary>
    public double Top { get; set; }

    public double X(long nanoseconds) => Left + (Right - Left) * ((double)nanoseconds / Math.Max(1, duration));

    /// <param name="title">What is shown to who points at it.</param>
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
