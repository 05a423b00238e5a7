using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Reconciliation;

internal enum MoveObstacleKind
{
    Down,
    Unreachable,
    DiskFull,

    /// <summary>The partition has no leader. The broker is a replica that is down, if there is one.</summary>
    NoQuorum,

    /// <summary>The target replicas could not elect a successor to the leader. No broker is named.</summary>
    NotConnected,
}

/// <summary>The broker that a reassignment waits for, and why.</summary>
internal readonly record struct MoveObstacle(MoveObstacleKind Kind, BrokerId Broker);

/// <summary>
/// The reassignments that this broker cannot advance, for health and for the metadata leader's limits. Thread-safe.
/// </summary>
internal sealed class BlockedMoves
{
    private volatile ImmutableSortedDictionary<PartitionId, MoveObstacle> _moves =
        ImmutableSortedDictionary<PartitionId, MoveObstacle>.Empty;

    public IReadOnlySet<PartitionId> Partitions => _moves.Keys.ToImmutableSortedSet();

    public IEnumerable<BrokerId> Brokers => _moves.Values.Select(obstacle => obstacle.Broker);

    public void Set(IReadOnlyDictionary<PartitionId, MoveObstacle> moves) =>
        _moves = moves.ToImmutableSortedDictionary();

    /// <summary>The causes and the remedy, without topic names; null if nothing is blocked.</summary>
    public string? Describe() => _moves is { IsEmpty: false } moves
        ? string.Join("; ", moves.Values.CountBy(obstacle => obstacle).Select(
            each => $"{each.Value} reassignment(s) {CauseOf(each.Key)}"))
            + ". List them with `broker cluster reassignments`"
        : null;

    private static string CauseOf(MoveObstacle obstacle) => obstacle.Kind switch
    {
        MoveObstacleKind.Down => $"wait for broker {obstacle.Broker}, which is down",
        MoveObstacleKind.Unreachable => $"wait for broker {obstacle.Broker}, which does not respond to this broker",
        MoveObstacleKind.DiskFull => $"wait for broker {obstacle.Broker}, which is out of disk space",
        MoveObstacleKind.NotConnected => "wait until a majority of their target replicas reach each other",
        _ when obstacle.Broker == BrokerId.None => "have no partition leader, although all replicas are running",
        _ => $"have no partition leader while broker {obstacle.Broker} is down",
    };
}
