using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// An incremental fetch session (KIP-227): requests list only the changed partitions, and responses only those with new
/// results. Each request carries the next epoch, so that a lost or duplicated one is detected. Any thread.
/// </summary>
internal sealed class FetchSession
{
    private readonly Lock _gate = new();
    private readonly Dictionary<FetchKey, SessionPartition> _byKey = [];

    // A partition that returned records moves to the end, so that none starves when responses are full.
    private readonly LinkedList<SessionPartition> _order = [];
    private readonly bool _byId;
    private int _epoch = EpochAfter(0);
    private int _count;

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

        _count = _order.Count;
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

    /// <summary>
    /// Applies the request's changes to the session and, on success, adds all its partitions to the round.
    /// </summary>
    /// <param name="most">The maximum number of partitions in the session.</param>
    public ErrorCode Begin(FetchRequest request, bool byId, int most, FetchRound round)
    {
        lock (_gate)
        {
            if (byId != _byId)
                return ErrorCode.FetchSessionTopicIdError;
            if (request.SessionEpoch != _epoch)
                return ErrorCode.InvalidFetchSessionEpoch;

            _epoch = EpochAfter(_epoch);
            Take(request);
            Volatile.Write(ref _count, _order.Count);
            if (_order.Count > most)
                return ErrorCode.InvalidRequest;

            foreach (SessionPartition partition in _order)
            {
                FetchPosition position = partition.Position with { ReadCommitted = request.IsolationLevel == 1 };
                round.Add().Ask(partition.Key, position, partition.MaxBytes, partition);
            }

            return ErrorCode.None;
        }
    }

    /// <summary>
    /// Marks which partitions of a completed round belong in the response. Returns false if a later request has
    /// superseded this one.
    /// </summary>
    public bool Settle(FetchRequest request, FetchRound round)
    {
        lock (_gate)
        {
            if (_epoch != EpochAfter(request.SessionEpoch))
                return false;

            for (int i = 0; i < round.Count; i++)
            {
                FetchPart part = round[i];
                part.IsTold = part.Remembered!.Learn(part);
                if (part.Slices.Bytes > 0)
                    MoveToEnd(part.Remembered);
            }

            return true;
        }
    }

    private void Take(FetchRequest request)
    {
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition wanted in topic.Partitions)
            {
                FindOrAdd(FetchDecoding.KeyOf(topic, wanted)).Ask(
                    FetchDecoding.PositionOf(wanted, request), Math.Max(0, wanted.PartitionMaxBytes));
            }
        }

        foreach (FetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
        {
            foreach (int index in topic.Partitions)
                Forget(new FetchKey(topic.Topic, topic.TopicId, index));
        }
    }

    private SessionPartition FindOrAdd(in FetchKey key)
    {
        if (_byKey.TryGetValue(key, out SessionPartition? known))
            return known;

        var partition = new SessionPartition(key);
        _byKey.Add(key, partition);
        _order.AddLast(partition.Node);
        return partition;
    }

    private void Forget(in FetchKey key)
    {
        if (_byKey.Remove(key, out SessionPartition? known))
            _order.Remove(known.Node);
    }

    private void MoveToEnd(SessionPartition partition)
    {
        _order.Remove(partition.Node);
        _order.AddLast(partition.Node);
    }
}
