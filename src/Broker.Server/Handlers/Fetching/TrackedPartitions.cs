using Broker.Protocol.Messages;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// The partitions that a session tracks from one fetch to the next, so that a fetch reads only the
/// <see cref="ActivePartitions"/>. Their lock guards all state. Any thread.
/// </summary>
internal abstract class TrackedPartitions
{
    private FetchConditions _conditions;

    protected Dictionary<FetchKey, SessionPartition> ByKey { get; } = [];

    protected ActivePartitions Active { get; } = new();

    protected bool IsClosed { get; private set; }

    /// <summary>
    /// Adds the partitions that have become active to a round. Returns false if the round cannot usefully wait any
    /// more, because a later request has superseded it.
    /// </summary>
    /// <param name="addsAll">Adds the quiet partitions too.</param>
    public bool Gather(FetchRequest request, FetchRound round, in FetchConditions conditions, bool addsAll = false)
    {
        lock (Active.Gate)
        {
            if (!IsCurrent(request))
                return false;

            if (addsAll || !conditions.AreSameAs(_conditions))
            {
                ActivateAll();

                // These parts were located under the old conditions, so they must not become quiet.
                for (int i = 0; i < round.Count; i++)
                    round[i].IsWatched = false;
            }

            _conditions = conditions;
            Active.AddTo(round, conditions.ReadCommitted);
            round.OmitsQuiet = round.Count < ByKey.Count;
            return true;
        }
    }

    /// <summary>
    /// Watches the located parts from an index on, before they are read, so that they can become quiet. Those that the
    /// request moves probably have more records soon.
    /// </summary>
    public void Watch(FetchRequest request, FetchRound round, int from, FetchService fetch)
    {
        lock (Active.Gate)
        {
            if (!IsCurrent(request) || IsClosed || _conditions.MayRedirect)
                return;

            for (int i = from; i < round.Count; i++)
            {
                (FetchPart part, SessionPartition partition) = (round[i], round[i].Remembered!);
                if (partition.IsListed || !fetch.Leads(part))
                    continue;

                // Checked again, because a change before the watch began wakes nothing.
                partition.Watch(part.Partition);
                part.IsWatched = fetch.Leads(part);
            }
        }
    }

    /// <summary>Until <see cref="EndWait"/>, a change to a quiet partition wakes the long poll.</summary>
    public void BeginWait(FetchWait wait)
    {
        lock (Active.Gate)
            Active.Waits = [.. Active.Waits, wait];
    }

    public void EndWait(FetchWait wait)
    {
        lock (Active.Gate)
            Active.Waits = Active.Waits.Length == 1 ? [] : Array.FindAll(Active.Waits, each => each != wait);
    }

    /// <summary>Ends the watches. A fetch in progress continues with all partitions.</summary>
    public void Close()
    {
        FetchWait[] waits;
        lock (Active.Gate)
        {
            (IsClosed, waits) = (true, Active.Waits);
            ActivateAll();
            foreach (SessionPartition partition in ByKey.Values)
                partition.Watch(null);
        }

        foreach (FetchWait wait in waits)
            wait.Wake();
    }

    /// <summary>False if a later request has superseded this one.</summary>
    protected abstract bool IsCurrent(FetchRequest request);

    /// <summary>A new partition is active.</summary>
    protected SessionPartition Add(in FetchKey key, long turn)
    {
        var partition = new SessionPartition(key, Active) { Turn = turn };
        ByKey.Add(key, partition);
        Active.Add(partition);
        return partition;
    }

    /// <summary>Sets the position that the current request gives a partition, which makes it active.</summary>
    protected void Move(SessionPartition partition, in ListedPartition wanted)
    {
        partition.Ask(wanted.Position, wanted.MaxBytes);
        partition.IsListed = true;
        Active.Add(partition);
    }

    protected void ActivateAll()
    {
        foreach (SessionPartition partition in ByKey.Values)
            Active.Add(partition);
    }

    /// <summary>Ends a round: the partitions that were caught up, and are still watched, become quiet.</summary>
    protected void DeactivateCaughtUp(FetchRound round)
    {
        for (int i = 0; i < round.Count; i++)
        {
            SessionPartition partition = round[i].Remembered!;
            partition.IsListed = false;
            partition.IsActive = !(round[i].MayBecomeQuiet && partition.Watched is not null);
        }

        Active.Prune();
    }

    /// <summary>The caller then prunes the active partitions.</summary>
    protected void Forget(in FetchKey key)
    {
        if (!ByKey.Remove(key, out SessionPartition? known))
            return;
        known.IsActive = false;
        known.Watch(null);
    }
}
