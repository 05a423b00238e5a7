namespace Broker.Protocol.Admin.Lag;

/// <param name="Group">Null for all groups and queues that the caller may describe.</param>
internal sealed record ListLagsRequest(string? Group = null);
