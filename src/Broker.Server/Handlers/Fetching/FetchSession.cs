using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Security;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>
/// An incremental fetch session (KIP-227): requests list only the changed partitions, and responses only those with new
/// results. Each request carries the next epoch, so that a lost or duplicated one is detected. Any thread.
/// </summary>
internal sealed class FetchSession : TrackedPartitions
{
    private readonly bool _byId;
    private long _turns;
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

        _count = ByKey.Count;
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
    public ErrorCode Begin(FetchRequest request, ListedPartitions listed, bool byId, int most)
    {
        lock (Active.Gate)
        {
            if (IsClosed)
                return ErrorCode.FetchSessionIdNotFound;
            if (byId != _byId)
                return ErrorCode.FetchSessionTopicIdError;
            if (request.SessionEpoch != _epoch)
                return ErrorCode.InvalidFetchSessionEpoch;

            _epoch = EpochAfter(_epoch);
            Take(request, listed);
            Volatile.Write(ref _count, ByKey.Count);
            return ByKey.Count > most ? ErrorCode.InvalidRequest : ErrorCode.None;
        }
    }

    /// <summary>
    /// Marks which partitions of a completed round belong in the response, and which become quiet. Returns false if a
    /// later request has superseded this one.
    /// </summary>
    public bool Settle(FetchRequest request, FetchRound round)
    {
        lock (Active.Gate)
        {
            if (!IsCurrent(request))
                return false;

            for (int i = 0; i < round.Count; i++)
            {
                (FetchPart part, SessionPartition partition) = (round[i], round[i].Remembered!);
                part.IsTold = partition.Learn(part);
                if (part.Slices.Bytes > 0)
                    partition.Turn = ++_turns;
            }

            DeactivateCaughtUp(round);
            return true;
        }
    }

    protected override bool IsCurrent(FetchRequest request) => _epoch == EpochAfter(request.SessionEpoch);

    private SessionPartition FindOrAdd(in FetchKey key) =>
        ByKey.TryGetValue(key, out SessionPartition? partition) ? partition : Add(key, ++_turns);

    private void Take(FetchRequest request, ListedPartitions listed)
    {
        foreach (ref readonly ListedPartition wanted in listed.All)
            Move(FindOrAdd(wanted.Key), wanted);

        foreach (FetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
        {
            foreach (int index in topic.Partitions)
                Forget(new FetchKey(topic.Topic, topic.TopicId, index));
        }

        if (request.ForgottenTopicsData.Count > 0)
            Active.Prune();
    }
}
