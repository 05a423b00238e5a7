namespace Broker.Protocol.Admin;

/// <summary>Requests one page of a share group's unfinished jobs, without locking them.</summary>
/// <param name="Limit">From 1 to 1000.</param>
/// <param name="After">The previous page's <see cref="PeekJobsResponse.Next"/>; null for the first page.</param>
/// <param name="Topic">Null for a queue's own topic, or for the only topic of another share group.</param>
internal sealed record PeekJobsRequest(string Group, int Limit = 10, string? After = null, string? Topic = null);
