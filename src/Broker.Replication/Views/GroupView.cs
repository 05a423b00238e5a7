using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Replication;

/// <summary>One replica's view of its group at one moment. For diagnostics only, never for decisions.</summary>
internal sealed record GroupView
{
    public required DateTimeOffset At { get; init; }

    public required ReplicaStatus Status { get; init; }

    public required LogIndex FirstIndex { get; init; }

    public required LogIndex LastIndex { get; init; }

    public required LogIndex FlushedIndex { get; init; }

    public required LogIndex CommitIndex { get; init; }

    public required Offset LogStart { get; init; }

    public required Offset NextOffset { get; init; }

    public required Offset HighWatermark { get; init; }

    /// <summary>Whether the group hibernates, and was not used in the last two seconds.</summary>
    public required bool IsAsleep { get; init; }

    /// <summary>The lagging replica that blocks retention; none if retention is not blocked.</summary>
    public required BrokerId LogStartHolder { get; init; }

    /// <summary>On the leader, all other members by id. Otherwise empty.</summary>
    public required ImmutableArray<FollowerView> Followers { get; init; }

    /// <summary>The elections that this process remembers, newest first.</summary>
    public required ImmutableArray<ElectionRecord> Elections { get; init; }
}
