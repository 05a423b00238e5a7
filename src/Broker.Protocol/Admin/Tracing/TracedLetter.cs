namespace Broker.Protocol.Admin.Tracing;

/// <summary>Where a dead letter has failed, as its headers state.</summary>
/// <param name="Group">The group or, after a dead-letter exchange, the queue.</param>
/// <param name="State">
/// <c>waiting</c>, <c>handled</c> (or purged), <c>redriven</c>, <c>skipped</c> by a redrive, or <c>unknown</c>.
/// After a dead-letter exchange, <c>routed</c>.
/// </param>
public sealed record TracedLetter(string Group, string Reason, string State)
{
    /// <summary>The position of the original record. A dead-letter exchange does not record it.</summary>
    public string? Topic { get; init; }

    public int? Partition { get; init; }

    public long? Offset { get; init; }

    public int? DeliveryCount { get; init; }

    public string? Error { get; init; }
}
