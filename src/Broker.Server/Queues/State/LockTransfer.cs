namespace Broker.Server.Queues.State;

/// <summary>What a leader leaves to its successor in a leadership transfer. Immutable.</summary>
/// <param name="Locks">Their expiry counts from the start of the successor's term.</param>
/// <param name="Repeats">The other records that a consumer may have seen without a delivery being counted.</param>
internal sealed record LockTransfer(RangeMap<RecordLock> Locks, RangeMap<bool> Repeats)
{
    /// <summary>The time that a session's broker has to claim its locks from the new leader.</summary>
    public const int ClaimMs = 5_000;

    /// <summary>A run is stored in at most 70 bytes, so the entry is smaller than a queue's largest batch.</summary>
    private const int MaxRuns = 65_536;

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries => (3 * Locks.Count) + Repeats.Count;

    /// <summary>Null if it would be too large for one entry. The successor then acts as after a crash.</summary>
    public static LockTransfer? Of(LockTable locks, RangeMap<bool> repeats, long uptime)
    {
        var transfer = new LockTransfer(new(), repeats.Clone());
        foreach ((long first, long end, RecordLock held) in locks.Runs)
        {
            if (held.Kind == LockKind.ShareSession)
                transfer.Repeats.Set(first, end, true);
            else if (held.Kind == LockKind.Receipt)
                transfer.Locks.Set(first, end, held with { Expiry = Math.Max(0, held.Expiry - uptime) });
            else
                transfer.Locks.Set(first, end, held with { Expiry = ClaimMs, Kind = LockKind.Unclaimed });
        }

        return transfer.Locks.Count + transfer.Repeats.Count <= MaxRuns ? transfer : null;
    }
}
