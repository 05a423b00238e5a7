namespace Broker.Protocol.Admin.Tracing;

/// <summary>Searches the committed records of a time range for those with an exact value.</summary>
/// <param name="Value">The text to find.</param>
/// <param name="From">The start of the range, in Unix milliseconds.</param>
/// <param name="To">Its end, inclusive; null for the end of each log.</param>
/// <param name="Field">
/// <c>key</c>, <c>message-id</c>, <c>correlation-id</c>, or <c>header:NAME</c>. Null searches the first three.
/// </param>
/// <param name="Topics">Null for all topics that the caller may read, except internal ones.</param>
/// <param name="Cursor">The previous page's <see cref="TracePage.Next"/>; null for the first page.</param>
public sealed record TraceRequest(
    string Value,
    long From,
    long? To = null,
    string? Field = null,
    IReadOnlyList<string>? Topics = null,
    string? Cursor = null);
