using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// Reads records from this broker's replicas. A caller rents a round, adds its partitions, locates, reads, waits if
/// that returned too little, and completes. It disposes the round once the records are sent. Thread-safe.
/// </summary>
internal sealed class FetchService(
    IClusterView cluster, PartitionFinder finder, BrokerOptions options, ResponseMemory memory, Deadlines deadlines)
{
    /// <summary>
    /// The minimum pause between reads if min_bytes exceeds 1, because each attempt reads all available records again.
    /// </summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan MemoryRetry = TimeSpan.FromMilliseconds(20);

    private readonly FetchRoundPool _rounds = new(memory);
    private readonly ReplicaSelector _selector = new(options, cluster);
    private volatile ImageVersion? _image;

    /// <summary>Raised with the topic name and the bytes returned from a partition. Handlers must not block.</summary>
    public event Action<string, long>? Fetched;

    public ImageVersion CurrentImage
    {
        get
        {
            ClusterImage image = cluster.Image;
            return _image is { } known && ReferenceEquals(known.Image, image) ? known : _image = new(image, new());
        }
    }

    public FetchRound Rent() => _rounds.Rent();

    /// <summary>Call it before <see cref="Locate"/>, so that a concurrent change shows in the next result.</summary>
    public FetchConditions ConditionsOf(in CallContext call, FetchRound round, bool readCommitted, string rack)
    {
        object metadata = (round.PinnedImage ?? CurrentImage).Version;
        return new(metadata, finder.Authorizer.Version, call.Principal, call.Address, readCommitted, MayRedirect(rack));
    }

    /// <summary>Whether a consumer in this rack may be sent to another replica.</summary>
    public bool MayRedirect(string rack) => _selector.Heeds(rack) && !_selector.IsNear(rack);

    /// <summary>
    /// Whether the part's replica is still the hosted one, and leads. What a follower may serve also changes with time.
    /// </summary>
    public bool Leads(FetchPart part) => part.Partition?.Leader.Leader == cluster.Self
        && finder.Find(part.Topic, part.Index, out IPartition? hosted) == ErrorCode.None && hosted == part.Partition;

    /// <summary>Authorizes and finds each partition.</summary>
    /// <param name="rack">The consumer's rack, or empty.</param>
    /// <param name="from">The parts before this one are located already.</param>
    public void Locate(in CallContext call, FetchRound round, bool byId, string rack, int from = 0)
    {
        if (from == 0)
            round.AclVersion = finder.Authorizer.Version;
        ClusterImage image = round.PinnedImage?.Image ?? cluster.Image;
        TopicImage? topic = null;
        ErrorCode error = ErrorCode.None;
        for (int i = from; i < round.Count; i++)
        {
            FetchPart part = round[i];
            FetchKey key = part.Key;
            if (i == from || !key.IsOfSameTopic(round[i - 1].Key))
            {
                var wanted = TopicRef.Of(key.Name, key.Topic, byId);
                error = finder.FindTopic(call, AclOperation.Read, wanted, image, out topic);
            }

            IPartition? partition = null;
            part.Error = topic is null ? error : finder.Find(topic, part.Index, out partition);
            (part.Topic, part.Partition) = (topic, partition);
            long? changes = partition?.Changes;
            (part.LeaderChanges, part.WasRead) = (partition?.Leader.Leader == cluster.Self ? changes : null, false);
        }

        if (_selector.Heeds(rack))
            SendNear(round, from, rack, call.Listener);
    }

    /// <summary>Reads once. Returns false if waiting could give a fuller result.</summary>
    public ValueTask<bool> ReadAsync(FetchRound round, int minBytes, int maxBytes) =>
        round is { Count: 0, OmitsQuiet: false }
            ? new(true)
            : round.ReadAsync(minBytes, Math.Clamp(maxBytes, 0, options.Requests.MaxFetchBytes));

    /// <summary>Reads until there are enough bytes, the wait times out or is ended, or access is revoked.</summary>
    /// <param name="beforeRead">Runs before each read, and may add parts.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask WaitAsync(
        CallContext call, FetchRound round, int minBytes, int maxBytes, FetchWait wait, Action? beforeRead = null)
    {
        deadlines.Add(wait.Deadline, deadlines.After(call.Timeout));
        using CancellationTokenRegistration registration =
            call.Cancellation.UnsafeRegister(static wait => ((FetchWait)wait!).End(), wait);
        using IDisposable? watch = round.AclVersion is null ? null : finder.Authorizer.Watch(call, wait.Wake);
        try
        {
            for (bool isWoken = false; ;)
            {
                // The read after a wake-up usually ends the fetch, so the watches are renewed only if it does not.
                beforeRead?.Invoke();
                if (!isWoken)
                    round.Watch(wait);
                bool isComplete = await ReadAsync(round, minBytes, maxBytes);
                if (RefuseRevoked(call, round, wait) || isComplete || wait.IsOver)
                    return;

                // The records are read again after the wait, and other fetches need the memory meanwhile.
                round.ReleaseRecords();
                if (round.IsThrottled)
                    await Task.Delay(MemoryRetry, deadlines.Time, CancellationToken.None);
                else if (!isWoken)
                    await wait.WaitAsync();
                isWoken = !isWoken && !round.IsThrottled && minBytes <= 1;
                if (!isWoken)
                    round.Unwatch(wait);
                if (minBytes > 1 && !wait.IsOver)
                    await Task.Delay(LookAgain, deadlines.Time, CancellationToken.None);
            }
        }
        finally
        {
            round.Unwatch(wait);
            deadlines.Remove(wait.Deadline);
        }
    }

    /// <summary>
    /// Fails the leaderless partitions of which a consumer has all records, so that it refreshes its metadata.
    /// Otherwise it would wait here while a new leader takes records elsewhere.
    /// </summary>
    public void RefuseExhausted(FetchRound round, LeaderSearch search, TimeSpan maxWait)
    {
        for (int i = 0; i < round.Count; i++)
        {
            FetchPart part = round[i];
            if (part.Partition is not Partition { ServesWithoutLeader: true })
                continue;

            if (part.Slices.Bytes > 0)
                search.End();
            else if (part.Position.Offset >= part.Outcome.LastStable && MayBeLedElsewhere(part.Topic!, part.Index))
                part.Error = ErrorCode.NotLeaderOrFollower;
        }

        // A replica that hears no other replica can still learn of the new leader from the metadata.
        bool MayBeLedElsewhere(TopicImage topic, int index) => !cluster.IsOffline(topic, index)
            ? cluster.LeaderOf(topic, index).Leader != cluster.Self
            : cluster.PossibleLeaders(topic, index).Count > 0 && search.Continue(deadlines.Time, maxWait) > 0;
    }

    /// <summary>Accounts for the records that the caller is about to return, and returns their bytes.</summary>
    public long Complete(FetchRound round)
    {
        long bytes = 0;
        for (int i = 0; i < round.Count; i++)
        {
            if (round[i] is { Slices.Bytes: > 0, Topic: { } topic } part)
            {
                Fetched?.Invoke(topic.Name, part.Slices.Bytes);
                (part.Partition as Partition)?.CountClientBytes(part.Slices.Bytes);
            }

            bytes += round[i].Slices.Bytes;
        }

        return bytes;
    }

    /// <summary>Runs after a read, so that it sees every revocation that preceded the records.</summary>
    /// <returns>Whether the caller has lost a partition.</returns>
    private bool RefuseRevoked(in CallContext call, FetchRound round, FetchWait wait)
    {
        Authorizer authorizer = finder.Authorizer;
        if (ReferenceEquals(round.AclVersion, authorizer.Version))
            return false;

        round.AclVersion = authorizer.Version;
        foreach (FetchPart part in round.Parts)
        {
            if (part.Topic is null || !authorizer.Denies(call, AclOperation.Read, Resource.Topic(part.Topic.Name)))
                continue;
            part.Partition?.Unwatch(wait);
            part.Slices.Clear();
            (part.Topic, part.Partition, part.Outcome) = (null, null, default);
            part.Error = ErrorCode.TopicAuthorizationFailed;
        }

        return round.Has(ErrorCode.TopicAuthorizationFailed);
    }

    private void SendNear(FetchRound round, int from, string rack, string listener)
    {
        bool isNear = _selector.IsNear(rack);
        for (int i = from; i < round.Count; i++)
        {
            FetchPart part = round[i];
            if (part.Partition is null)
                continue;
            if (isNear)
                part.ComeNear();
            else if (part.Partition.Leader.Leader == cluster.Self)
                part.Preferred = _selector.Choose(part.Topic!, part.Index, part.Partition, rack, listener);
        }
    }
}
