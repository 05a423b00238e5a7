namespace Broker.Server.Queues.State;

/// <param name="Expiry">In milliseconds of the monotonic clock.</param>
internal readonly record struct RecordLock(string Member, int Deliveries, long Expiry);

/// <summary>The acquisition locks of a share-partition, and how many each member holds.</summary>
internal sealed class LockTable
{
    private readonly Dictionary<string, long> _held = [];

    public RangeMap<RecordLock> Runs { get; } = new();

    /// <summary>No lock expires before this time.</summary>
    public long NextExpiry { get; set; } = long.MaxValue;

    public int Holders => _held.Count;

    public long HeldBy(string member) => _held.GetValueOrDefault(member);

    /// <summary>Locks offsets that are not locked.</summary>
    public void Add(long first, long end, in RecordLock held)
    {
        Runs.Set(first, end, held);
        _held[held.Member] = HeldBy(held.Member) + end - first;
        NextExpiry = Math.Min(NextExpiry, held.Expiry);
    }

    public void Remove(in OffsetRun<RecordLock> run)
    {
        Runs.Remove(run.First, run.End);
        if ((_held[run.Value.Member] -= run.Length) == 0)
            _held.Remove(run.Value.Member);
    }

    public bool HoldsAll(string member, long first, long end)
    {
        long held = 0;
        foreach (OffsetRun<RecordLock> run in Runs.Within(first, end))
            held += run.Value.Member == member ? run.Length : 0;
        return held >= end - first;
    }
}
