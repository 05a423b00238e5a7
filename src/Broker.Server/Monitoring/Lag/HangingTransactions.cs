using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Partitions;

namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// Finds the led partitions whose first open transaction has outlived the longest timeout that a producer may have. No
/// coordinator is ending it, and it blocks read_committed consumers and compaction.
/// </summary>
internal sealed class HangingTransactions(HostedPartitions partitions, Func<TimeSpan> maxTimeout)
{
    /// <summary>For the coordinator to notice the timeout and write its markers.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(5);

    private Dictionary<PartitionId, (Offset First, long OpenMs)> _open = [];
    private volatile PartitionId[] _hanging = [];

    public void Register(HealthConditions health) => health.Add(
        "transaction_hanging", Severity.Warning,
        () => _hanging.Length is > 0 and int count
            ? $"{count} partition(s) have a transaction that is open beyond transaction.max.timeout.ms, and blocks "
                + "read_committed consumers; find it with `broker transaction list --hanging`"
            : null,
        (image, _) => Affected.Partitions(image, _hanging));

    /// <summary>One caller at a time.</summary>
    public void Advance(long stepMs)
    {
        (var earlier, _open) = (_open, []);
        foreach (Partition partition in partitions.All())
        {
            // In this order, a commit in between cannot make a stable partition look blocked.
            Offset end = partition.HighWatermark;
            if (partition.LastStable is var first && first < end && partition.Status is { IsLeader: true }
                && partition is { IsRestoring: false, RunningCopy: null })
            {
                bool isSame = earlier.TryGetValue(partition.Id, out var known) && known.First == first;
                _open[partition.Id] = (first, isSame ? known.OpenMs + stepMs : 0);
            }
        }

        double limitMs = (maxTimeout() + Grace).TotalMilliseconds;
        _hanging = [.. _open.Where(each => each.Value.OpenMs > limitMs).Select(each => each.Key)];
    }
}
