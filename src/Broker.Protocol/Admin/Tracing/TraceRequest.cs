namespace Broker.Protocol.Admin.Tracing;

/// <summary>Searches the committed records of a time range for those with an exact value.</summary>
/// <param name="Value">The text to find. Binary data is given in Base64 or hexadecimal.</param>
/// <param name="From">The start of the range, in Unix milliseconds.</param>
/// <param name="To">Its end, inclusive; null for the end of each log.</param>
/// <param name="Field">
/// <c>key</c>, <c>message-id</c>, <c>correlation-id</c>, <c>routing-key</c>, <c>header:NAME</c>, <c>body</c> or
/// <c>any</c>. Null searches the first three. A body needs only to contain the text.
/// </param>
/// <param name="Topics">
/// Topics and queues. Null for all topics and transient queues that the caller may read, except internal ones.
/// </param>
/// <param name="Cursor">The previous page's <see cref="TracePage.Next"/>; null for the first page.</param>
public sealed record TraceRequest(
    string Value,
    long From,
    long? To = null,
    string? Field = null,
    IReadOnlyList<string>? Topics = null,
    string? Cursor = null);
