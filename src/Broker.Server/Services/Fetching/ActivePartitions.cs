namespace Broker.Server.Services.Fetching;

/// <summary>
/// The partitions of a fetch session that a fetch must read. The others are quiet: the consumer has all of their
/// records, and a watch that began before their last read makes them active again. The caller holds
/// <see cref="Gate"/>, except for <see cref="OnChanged"/>.
/// </summary>
internal sealed class ActivePartitions
{
    private static readonly Comparer<SessionPartition> ByTurn =
        Comparer<SessionPartition>.Create(static (left, right) => left.Turn.CompareTo(right.Turn));

    // The current round has a prefix of these, in the same order.
    private readonly List<SessionPartition> _partitions = [];

    public Lock Gate { get; } = new();

    /// <summary>The session's long polls. There are several only if a request has overtaken another.</summary>
    public FetchWait[] Waits { get; set; } = [];

    public void Add(SessionPartition partition)
    {
        if (partition.IsActive)
            return;
        partition.IsActive = true;
        _partitions.Add(partition);
    }

    /// <summary>Drops the partitions that are no longer marked as active. Only between rounds.</summary>
    public void Prune() => _partitions.RemoveAll(static each => !each.IsActive);

    /// <summary>Adds those that the round lacks, in the order in which they last returned records.</summary>
    public void AddTo(FetchRound round, bool readCommitted)
    {
        _partitions.Sort(round.Count, _partitions.Count - round.Count, ByTurn);
        while (round.Count < _partitions.Count)
        {
            SessionPartition next = _partitions[round.Count];
            round.Add().Ask(next.Key, next.Position with { ReadCommitted = readCommitted }, next.MaxBytes, next);
        }
    }

    /// <summary>A partition's watch has fired. Any thread.</summary>
    public void OnChanged(SessionPartition partition)
    {
        FetchWait[] waits;
        lock (Gate)
        {
            // The partition has left the session.
            if (partition.Watched is null)
                return;
            partition.Watched = null;
            Add(partition);
            waits = Waits;
        }

        foreach (FetchWait wait in waits)
            wait.Wake();
    }
}
