using System.Globalization;
using System.Net;
using System.Text;
using Broker.Chaos.Checkers;

namespace Broker.Chaos.Reports;

/// <summary>Numbers, times and verdicts as people read them.</summary>
internal static class Text
{
    public static string Html(string text) => WebUtility.HtmlEncode(text);

    /// <summary>Escapes what a terminal would interpret, what reorders text, and what XML cannot hold.</summary>
    public static string Printable(string text) => string.Concat(text.EnumerateRunes().Select(rune =>
        rune.Value == '\t' ? " "
        : Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator ? $"\\u{rune.Value:x4}"
        : rune.ToString()));

    public static string Of(int count) => count.ToString("N0", CultureInfo.InvariantCulture);

    public static string Count(Finding finding) =>
        finding.Count == Judge.CountLimit ? $"{Of(finding.Count)} or more" : Of(finding.Count);

    public static string Times(int count) => count == 1 ? "once" : $"{Of(count)} times";

    public static string Of(TimeSpan time) => time.TotalSeconds switch
    {
        0 => "0",
        < 0.001 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMicroseconds:0} µs"),
        < 0.01 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.0} ms"),
        < 1 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} ms"),
        < 100 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s"),
        _ => Clock(time),
    };

    /// <summary>A moment of a run, from its beginning.</summary>
    public static string Clock(TimeSpan time) =>
        time.ToString(time.TotalHours < 1 ? @"m\:ss" : @"h\:mm\:ss", CultureInfo.InvariantCulture);

    public static string Clock(long nanoseconds) =>
        Clock(TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick));

    public static string Verdict(Verdict verdict) =>
        verdict.Failures.Where(finding => !finding.IsError).Sum(finding => finding.Count) switch
        {
            0 => verdict.IsValid ? "No anomaly" : "Inconclusive",
            1 => "One anomaly",
            var all => $"{Of(all)} anomalies",
        };

    public static string Of(Outcome outcome) => outcome.ToString().ToLowerInvariant();
}
