using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Security;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// An incremental fetch session (KIP-227): requests list only the changed partitions, and responses only those with new
/// results. Each request carries the next epoch, so that a lost or duplicated one is detected. A fetch reads only the
/// <see cref="ActivePartitions"/>. Any thread.
/// </summary>
internal sealed class FetchSession
{
    private readonly Dictionary<FetchKey, SessionPartition> _byKey = [];
    private readonly ActivePartitions _active = new();
    private readonly bool _byId;
    private FetchConditions _conditions;
    private long _turns;
    private int _epoch = EpochAfter(0);
    private int _count;
    private bool _isClosed;

    /// <param name="round">The completed full fetch, whose results the client now has.</param>
    public FetchSession(int id, bool byId, FetchRound round)
    {
        Id = id;
        _byId = byId;
        for (int i = 0; i < round.Count; i++)
        {
            SessionPartition partition = FindOrAdd(round[i].Key);
            partition.Ask(round[i].Position, round[i].MaxBytes);
            partition.Learn(round[i]);
        }

        _count = _byKey.Count;
        Node = new LinkedListNode<FetchSession>(this);
    }

    public int Id { get; }

    /// <summary>The user who opened the session. No other may use or close it: its responses name its topics.</summary>
    public Principal? Owner { get; init; }

    public int Count => Volatile.Read(ref _count);

    /// <summary>Owned by the cache, as are the two timestamps.</summary>
    public LinkedListNode<FetchSession> Node { get; }

    public long MadeAt { get; set; }

    public long UsedAt { get; set; }

    /// <summary>The epoch of the next request. It skips 0, which opens a session, and -1, which closes one.</summary>
    public static int EpochAfter(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;

    /// <summary>Applies the request's changes to the session.</summary>
    /// <param name="most">The maximum number of partitions in the session.</param>
    public ErrorCode Begin(FetchRequest request, bool byId, int most)
    {
        lock (_active.Gate)
        {
            if (_isClosed)
                return ErrorCode.FetchSessionIdNotFound;
            if (byId != _byId)
                return ErrorCode.FetchSessionTopicIdError;
            if (request.SessionEpoch != _epoch)
                return ErrorCode.InvalidFetchSessionEpoch;

            _epoch = EpochAfter(_epoch);
            Take(request);
            Volatile.Write(ref _count, _byKey.Count);
            return _byKey.Count > most ? ErrorCode.InvalidRequest : ErrorCode.None;
        }
    }

    /// <summary>
    /// Adds the partitions that have become active to a round. Returns false if the round cannot usefully wait any
    /// more, because a later request has superseded it.
    /// </summary>
    /// <param name="addsAll">Adds the quiet partitions too.</param>
    public bool Gather(FetchRequest request, FetchRound round, in FetchConditions conditions, bool addsAll = false)
    {
        lock (_active.Gate)
        {
            if (!IsCurrent(request))
                return false;

            if (addsAll || !conditions.AreSameAs(_conditions))
                ActivateAll();
            _conditions = conditions;
            _active.AddTo(round, conditions.ReadCommitted);
            round.OmitsQuiet = round.Count < _byKey.Count;
            return true;
        }
    }

    /// <summary>
    /// Watches the located parts from an index on, before they are read, so that they can become quiet. Those that the
    /// request lists probably have more records soon.
    /// </summary>
    public void Watch(FetchRequest request, FetchRound round, int from, FetchService fetch)
    {
        lock (_active.Gate)
        {
            if (!IsCurrent(request) || _isClosed || _conditions.MayRedirect)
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
        lock (_active.Gate)
            _active.Waits = [.. _active.Waits, wait];
    }

    public void EndWait(FetchWait wait)
    {
        lock (_active.Gate)
            _active.Waits = _active.Waits.Length == 1 ? [] : Array.FindAll(_active.Waits, each => each != wait);
    }

    /// <summary>
    /// Marks which partitions of a completed round belong in the response, and which become quiet. Returns false if a
    /// later request has superseded this one.
    /// </summary>
    public bool Settle(FetchRequest request, FetchRound round)
    {
        lock (_active.Gate)
        {
            if (!IsCurrent(request))
                return false;

            for (int i = 0; i < round.Count; i++)
            {
                (FetchPart part, SessionPartition partition) = (round[i], round[i].Remembered!);
                part.IsTold = partition.Learn(part);
                partition.IsListed = false;
                partition.IsActive = !(part is { IsWatched: true, IsCaughtUp: true } && partition.Watched is not null);
                if (part.Slices.Bytes > 0)
                    partition.Turn = ++_turns;
            }

            _active.Prune();
            return true;
        }
    }

    /// <summary>Ends the watches. A fetch in progress continues with all partitions.</summary>
    public void Close()
    {
        FetchWait[] waits;
        lock (_active.Gate)
        {
            (_isClosed, waits) = (true, _active.Waits);
            ActivateAll();
            foreach (SessionPartition partition in _byKey.Values)
                partition.Watch(null);
        }

        foreach (FetchWait wait in waits)
            wait.Wake();
    }

    private bool IsCurrent(FetchRequest request) => _epoch == EpochAfter(request.SessionEpoch);

    private void ActivateAll()
    {
        foreach (SessionPartition partition in _byKey.Values)
            _active.Add(partition);
    }

    private void Take(FetchRequest request)
    {
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition wanted in topic.Partitions)
            {
                SessionPartition partition = FindOrAdd(FetchDecoding.KeyOf(topic, wanted));
                partition.Ask(FetchDecoding.PositionOf(wanted, request), Math.Max(0, wanted.PartitionMaxBytes));
                partition.IsListed = true;
            }
        }

        foreach (FetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
        {
            foreach (int index in topic.Partitions)
                Forget(new FetchKey(topic.Topic, topic.TopicId, index));
        }

        if (request.ForgottenTopicsData.Count > 0)
            _active.Prune();
    }

    /// <summary>Also makes it active.</summary>
    private SessionPartition FindOrAdd(in FetchKey key)
    {
        if (!_byKey.TryGetValue(key, out SessionPartition? partition))
            _byKey.Add(key, partition = new SessionPartition(key, _active) { Turn = ++_turns });
        _active.Add(partition);
        return partition;
    }

    private void Forget(in FetchKey key)
    {
        if (!_byKey.Remove(key, out SessionPartition? known))
            return;
        known.IsActive = false;
        known.Watch(null);
    }
}
