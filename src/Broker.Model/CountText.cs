using System.Globalization;

namespace Broker.Model;

/// <summary>Counts for people: <c>1 record</c>, <c>2 records</c>.</summary>
internal static class CountText
{
    /// <summary>The count, followed by the words that agree with it.</summary>
    /// <param name="plural">Null if it is the singular with an s.</param>
    public static string Of(long count, string singular, string? plural = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? singular : plural ?? singular + "s")}");
}
