namespace Broker.Protocol.Admin;

/// <summary>One page of unfinished jobs. It ends early at about 1 MiB, or when the request's time is up.</summary>
/// <param name="Jobs">Ordered by partition and offset, which need not be the order of delivery.</param>
/// <param name="Next">Where the next page starts; null after the last one.</param>
internal sealed record PeekJobsResponse(string Topic, IReadOnlyList<PeekedJob> Jobs, string? Next);
