using Broker.Model;
using Broker.Server.Groups.Log;

namespace Broker.Server.Groups.State;

// A committed offset overrides every earlier record for its partition, including pending ones. Those are dropped at
// once, so committed offsets need not remember their log position.

/// <summary>The offsets of open transactions, in log order. Not thread-safe.</summary>
internal sealed class PendingOffsets
{
    private readonly List<PendingOffset> _pending = [];

    /// <summary>Gets a group, and the change in the size of its pending offsets.</summary>
    public event Action<string, long>? Resized;

    /// <summary>In log order.</summary>
    public IReadOnlyList<PendingOffset> All => _pending;

    public bool Has(string group) => _pending.Exists(each => each.Group == group);

    public bool Has(string group, TopicPartition partition) =>
        _pending.Exists(each => each.Group == group && each.Offset.Partition == partition);

    public void Add(PendingOffset offset)
    {
        _pending.Add(offset);
        Count(offset, 1);
    }

    /// <summary>Removes a transaction's offsets. On commit, returns the last one for each partition.</summary>
    public IReadOnlyList<OffsetRecord> End(ProducerId producer, bool isCommit)
    {
        var committed = new List<OffsetRecord>();
        for (int i = _pending.Count - 1; i >= 0 && isCommit; i--)
        {
            OffsetRecord offset = _pending[i].Offset;
            if (_pending[i].Producer != producer || committed.Exists(each => IsSame(each, offset)))
                continue;
            committed.Add(offset);

            // Earlier pending offsets, including those of other transactions, must not overwrite this one later.
            for (int before = i - 1; before >= 0; before--)
            {
                if (IsSame(_pending[before].Offset, offset))
                {
                    Count(_pending[before], -1);
                    _pending.RemoveAt(before);
                    i--;
                }
            }
        }

        RemoveAll(each => each.Producer == producer);
        return committed;
    }

    /// <summary>Drops the pending offsets that a committed offset supersedes.</summary>
    public void Override(OffsetRecord committed) => RemoveAll(each => IsSame(each.Offset, committed));

    public void Clear() => RemoveAll(_ => true);

    private void RemoveAll(Predicate<PendingOffset> matches) => _pending.RemoveAll(each =>
    {
        bool isRemoved = matches(each);
        if (isRemoved)
            Count(each, -1);
        return isRemoved;
    });

    private void Count(PendingOffset offset, int sign) =>
        Resized?.Invoke(offset.Group, sign * GroupSizes.Pending(offset.Offset));

    private static bool IsSame(OffsetRecord one, OffsetRecord other) =>
        one.Group == other.Group && one.Partition == other.Partition;
}
