namespace Broker.Protocol.Admin;

/// <summary>One page of queues and share groups.</summary>
/// <param name="Queues">Ordered by id.</param>
/// <param name="Errors">Why queues may be missing, such as a coordinator that did not respond.</param>
/// <param name="Next">Where the next page starts; null after the last one.</param>
public sealed record QueuePage(IReadOnlyList<QueueSummary> Queues, IReadOnlyList<string> Errors, string? Next);
