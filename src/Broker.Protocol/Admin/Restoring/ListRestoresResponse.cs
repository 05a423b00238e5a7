namespace Broker.Protocol.Admin.Restoring;

/// <summary>The restores in progress, by topic name.</summary>
internal sealed record ListRestoresResponse(IReadOnlyList<TopicRestoreStatus> Restores);
