namespace Broker.Protocol.Admin;

/// <summary>The totals of a redrive so far.</summary>
/// <param name="IsComplete">False while dead letters remain.</param>
/// <param name="Cursor">Opaque, and valid on any broker. Null once the redrive has ended.</param>
internal sealed record RedriveResponse(
    string DeadLetterTopic, long Redriven, long Skipped, bool IsComplete, string? Cursor = null);
