namespace Broker.Protocol.Admin;

/// <summary>Requests one page of the queues and share groups that the caller may describe, with their counts.</summary>
/// <param name="Limit">From 1 to 1000.</param>
/// <param name="After">The previous page's <see cref="QueuePage.Next"/>; null for the first page.</param>
/// <param name="Id">Lists only the queue or share group with this id.</param>
public sealed record ListQueuesRequest(int Limit = 500, string? After = null, string? Id = null);
