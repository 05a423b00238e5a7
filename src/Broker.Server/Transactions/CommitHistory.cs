using Broker.Model;
using Broker.Server.Groups.State;

namespace Broker.Server.Transactions;

/// <summary>
/// Records where in a coordinator's log each partition last took part in a commit. Every replica keeps it in memory, so
/// it survives a failover. A backup uses it to prove that an older cut of a partition splits no transaction. Not
/// thread-safe.
/// </summary>
internal sealed class CommitHistory
{
    public const int MaxPartitions = 4096;

    // The offset after the batch with the commit.
    private readonly Dictionary<TopicPartition, Offset> _committed = [];

    // Every batch from _first to _next has been applied.
    private Offset _first;
    private Offset _next;

    /// <summary>Call before applying a batch. A gap means that a checkpoint or compaction skipped batches.</summary>
    public void Advance(Offset first, Offset next)
    {
        if (first != _next)
            Forget(first);
        _next = next;
    }

    public void Committed(IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            _committed[partition] = _next;
            if (_committed.Count > MaxPartitions)
                Forget(_next);
        }
    }

    /// <summary>The partitions of all commits from an offset on; null if they are not known that far back.</summary>
    /// <param name="highWatermark">The high watermark of the applied state.</param>
    public TopicPartition[]? Since(Offset offset, Offset highWatermark) =>
        offset < (highWatermark > _next ? highWatermark : _first) || offset > Offset.Max(highWatermark, _next)
            ? null
            : [.. _committed.Where(each => each.Value > offset).Select(each => each.Key).Order(ByTopic.Order)];

    private void Forget(Offset before)
    {
        _committed.Clear();
        _first = before;
    }
}
