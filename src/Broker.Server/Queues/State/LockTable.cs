using Broker.Server.Queues.Consumers;

namespace Broker.Server.Queues.State;

/// <summary>The numbers are stored.</summary>
internal enum LockKind : byte
{
    /// <summary>Timed. It ends with the leader, because Kafka clients acknowledge only where they fetched.</summary>
    ShareSession = 0,

    /// <summary>Timed. Its receipt is valid on any broker.</summary>
    Receipt = 1,

    /// <summary>It lasts as long as a routed session.</summary>
    Session = 2,

    /// <summary>A session's lock from the previous leader. It lapses unless the session claims it.</summary>
    Unclaimed = 3,
}

/// <param name="Expiry">In milliseconds of the monotonic clock.</param>
internal readonly record struct RecordLock(string Member, int Deliveries, long Expiry, LockKind Kind)
{
    /// <summary>For operators. It is not stored, so it is null for a lock from an earlier leader.</summary>
    public PartitionConsumers.Presence? Consumer { get; init; }

    public bool IsOfSession => Kind is LockKind.Session or LockKind.Unclaimed;
}

/// <summary>The acquisition locks of a share-partition, and how many each member holds.</summary>
internal sealed class LockTable
{
    private readonly Dictionary<string, long> _held = [];
    private readonly HashSet<string> _unclaimed = [];

    public RangeMap<RecordLock> Runs { get; } = new();

    /// <summary>No lock expires before this time.</summary>
    public long NextExpiry { get; set; } = long.MaxValue;

    public int Holders => _held.Count;

    public long HeldBy(string member) => _held.GetValueOrDefault(member);

    public string? HolderOf(long offset) => At(offset).Member;

    /// <summary>The default, whose member is null, if the offset is not locked.</summary>
    public RecordLock At(long offset) =>
        Runs.TryFind(offset, out OffsetRun<RecordLock> run) && run.First == offset ? run.Value : default;

    /// <summary>Such a member has no other locks.</summary>
    public bool HasUnclaimed(string member) => _unclaimed.Contains(member);

    /// <summary>Locks offsets that are not locked.</summary>
    public void Add(long first, long end, in RecordLock held)
    {
        Runs.Set(first, end, held);
        _held[held.Member] = HeldBy(held.Member) + end - first;
        NextExpiry = Math.Min(NextExpiry, held.Expiry);
        if (held.Kind == LockKind.Unclaimed)
            _unclaimed.Add(held.Member);
        else
            _unclaimed.Remove(held.Member);
    }

    public void Remove(in OffsetRun<RecordLock> run)
    {
        Runs.Remove(run.First, run.End);
        if ((_held[run.Value.Member] -= run.Length) > 0)
            return;
        _held.Remove(run.Value.Member);
        _unclaimed.Remove(run.Value.Member);
    }

    /// <summary>Makes the timed locks expire earlier, except those of some members.</summary>
    public void Shorten(long ms, IReadOnlySet<string>? except = null)
    {
        List<OffsetRun<RecordLock>> timed = [];
        foreach (OffsetRun<RecordLock> run in Runs)
        {
            if (!run.Value.IsOfSession && except?.Contains(run.Value.Member) != true)
                timed.Add(run);
        }

        foreach (OffsetRun<RecordLock> run in timed)
        {
            Runs.Set(run.First, run.End, run.Value with { Expiry = run.Value.Expiry - ms });
            NextExpiry = Math.Min(NextExpiry, run.Value.Expiry - ms);
        }
    }

    public bool HoldsAll(string member, long first, long end)
    {
        long held = 0;
        foreach (OffsetRun<RecordLock> run in Runs.Within(first, end))
            held += run.Value.Member == member ? run.Length : 0;
        return held >= end - first;
    }
}
