using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Liveness;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Reconciliation;

namespace Broker.Server.Node;

/// <summary>
/// Decides whether another broker can be stopped, once this one serves clients (docs/design/failure-detection.md).
/// </summary>
internal sealed class NodeReadiness
{
    private readonly DiskMonitor _disk;
    private readonly NodeControl _control;
    private readonly ReplicaHost _host;
    private readonly ReplicaQuarantine _failed;
    private readonly Task _rejoined;
    private readonly TimeProvider _time;
    private readonly ReplicaCatchUp _catchUp;

    /// <param name="rejoined">Completes when this broker has its metadata vote, or needs none.</param>
    public NodeReadiness(
        HealthConditions health, DiskMonitor disk, NodeControl control, ReplicaHost host, ReplicaQuarantine failed,
        Task rejoined, TimeProvider time)
    {
        _failed = failed;
        (_disk, _control, _host, _rejoined, _time) = (disk, control, host, rejoined, time);
        _catchUp = new ReplicaCatchUp(control.View, ReadAsync, time)
        {
            IsWithoutQuorum = () => control.Liveness.Own is { IsCutOff: true, Isolation: Isolation.None },
        };
        health.Add("catching_up", Severity.Failure, DescribeCatchUp, (image, _) =>
            Affected.Partitions(image, _catchUp.PendingReplicas.Except(failed.Current().Select(each => each.Id))));
    }

    /// <summary>A failed replica has its own condition, and counts again once it is reopened.</summary>
    public int CatchingUp => _catchUp.PendingExcept(_failed.Current().Select(each => each.Id));

    /// <summary>Null if the broker is ready. Names no topic, because probes are anonymous. Any thread.</summary>
    public string? Obstacle => _disk.State == DiskState.Hung ? "the disk is not responding"
        : _control.Liveness.Own.Obstacle is { } unreachable ? unreachable
        : !_rejoined.IsCompleted ? "rejoining the metadata quorum, which needs a majority of the other voters"
        : DescribeFailed() ?? DescribeCatchUp() ?? DescribeQuarantine();

    /// <summary>Counts the pending replicas before its first await.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (!_catchUp.IsComplete)
        {
            await _catchUp.CheckAsync(_control.Watch.Leadership.Leader != BrokerId.None, cancellation);
            await Task.Delay(_catchUp.Pause, _time, cancellation);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, _time, cancellation);
    }

    // A replica without a leader has no progress, so its loop is not asked.
    private async Task<ReplicaCatchUp.Reading?> ReadAsync(PartitionId id, CancellationToken cancellation) =>
        _host.Find(id) is not { Status: var status } replica ? null
        : new(status, status.Leader == BrokerId.None ? null : await replica.CatchUpAsync(cancellation));

    private string? DescribeCatchUp() => CatchingUp is > 0 and var count
        ? $"replicas that have not caught up since the start: {count}. Do not stop another broker"
        : null;

    private string? DescribeFailed() => _failed.Current().Count(each => IsNeeded(each.Id)) is > 0 and var count
        ? $"replicas that are quarantined after an internal error: {count}. Do not stop another broker"
        : null;

    // An error that fails every replica of one partition must not make all of their brokers unready.
    private bool IsNeeded(PartitionId id) => _control.View.Image.FindTopic(id.Topic) is { } topic
        && topic.Partitions[id.Index].Original is { Length: > 1 } voters && voters.Contains(_control.View.Self)
        && !_control.View.IsOffline(topic, id.Index);

    // This holds for offline partitions too: the next disk to be replaced might hold their last copy.
    private string? DescribeQuarantine() => _host.Replicas.Count(IsQuarantinedVoter) is > 0 and var count
        ? $"replicas that lost data and have not been re-replicated: {count}. Do not stop another broker"
        : null;

    private bool IsQuarantinedVoter(Replica replica) =>
        replica.Status is { Abstains: true, LacksTail: false } or { MustReopen: true } or { LacksState: true }
        && _control.Watch.Image.FindPartition(replica.Id) is { Original: { Length: > 1 } voters }
        && voters.Contains(_control.View.Self);
}
