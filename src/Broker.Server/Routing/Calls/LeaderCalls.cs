using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing.Lanes;
using Broker.Server.Routing.Operations;
using Broker.Server.Timing;

namespace Broker.Server.Routing.Calls;

/// <summary>Sends calls to leaders: directly to this broker, and over a lane to the others. Thread-safe.</summary>
internal sealed class LeaderCalls(IClusterView cluster, LocalCalls local, PeerLanes lanes, Deadlines deadlines)
{
    /// <summary>The longest that one attempt waits for a quorum.</summary>
    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);

    private readonly SessionLocks _locks = local.NewLocks();
    private readonly CancellationTokenSource _stopping = new();

    public IClusterView Cluster => cluster;

    public Deadlines Deadlines => deadlines;

    public LeaderWatch Watch { get; } = new();

    public CancellationToken Stopping => _stopping.Token;

    /// <summary>None if the topic or partition is unknown, or has no leader.</summary>
    public static BrokerId LeaderOf(IClusterView view, CallKind kind, TopicId id, int partition) =>
        view.Image.FindTopic(id) is not { } topic || (uint)partition >= topic.Partitions.Count ? BrokerId.None
        : kind is CallKind.Read or CallKind.ListOffsets ? view.ReaderOf(topic, partition).Leader
        : view.LeaderOf(topic, partition).Leader;

    /// <summary>Ends all waits and retries.</summary>
    public void Stop() => _stopping.Cancel();

    /// <summary>Splits a call by leader, in the order of its partitions. One of the leaders may be none.</summary>
    public (BrokerId Leader, T Call)[] Split<T>(T call)
        where T : RoutedCall => call.Partitions.Length == 1
        ? [(LeaderOf(call, call.Partition), call)]
        : [
            .. call.Partitions.GroupBy(each => LeaderOf(call, each.Partition))
                .Select(led => (led.Key, call with { Partitions = [.. led] })),
        ];

    /// <summary>One attempt on the leader of the call's only partition.</summary>
    public Task<RoutedResult> CallAsync(RoutedCall call) => CallAsync(LeaderOf(call, call.Partition), call);

    /// <summary>One attempt. Writes to one broker arrive in the order of the calls, as do all other calls.</summary>
    public Task<RoutedResult> CallAsync(BrokerId broker, RoutedCall call)
    {
        if (call.Caller.Timeout > AttemptTimeout)
            call = call with { Caller = call.Caller with { Timeout = AttemptTimeout } };
        if (broker == cluster.Self)
            return local.RunAsync(call, _locks);
        return cluster.Image.Brokers.TryGetValue(broker, out BrokerRegistration? remote)
            ? lanes.CallAsync(remote, call)
            : Task.FromResult(RoutedResult.Of(call, ErrorCode.LeaderNotAvailable, "The partition has no leader."));
    }

    /// <summary>Retries each partition until the caller's timeout. The results are in order, without records.</summary>
    /// <param name="isRepeatable">False does not retry an attempt whose outcome is unknown.</param>
    public Task<PartResult[]> RetryAsync(RoutedCall call, bool isRepeatable = true)
    {
        HashSet<int> uncertain = [];
        bool isDeleted = false;
        return Retries(call.Caller.Timeout).RunAsync(
            call.Partitions,
            each => LeaderOf(call, each.Partition),
            AttemptAsync,
            part => call.MayRepeat(part) && !isDeleted && (isRepeatable || !part.IsUncertain));

        async Task<PartResult[]> AttemptAsync(BrokerId leader, ReadPosition[] led)
        {
            RoutedCall attempt = call with { Partitions = led };
            using RoutedResult result = await CallAsync(leader, attempt);
            if (Array.Exists(result.Parts, call.MayRepeat) && !Exists(call))
            {
                isDeleted = true;
                return RoutedResult.Of(attempt, ErrorCode.UnknownTopicOrPartition, "The topic was deleted.").Parts;
            }

            var byPartition = result.Parts.ToLookup(part => part.Index);
            return Array.ConvertAll(led, each => Remember(byPartition[each.Partition].First()));
        }

        PartResult Remember(PartResult part)
        {
            lock (uncertain)
            {
                if (uncertain.Contains(part.Index))
                    return part with { WasUncertain = true };
                if (part.IsUncertain)
                    uncertain.Add(part.Index);
                return part;
            }
        }
    }

    /// <summary>Retries a call on the coordinator of a group or transactional id.</summary>
    public async Task<PartResult> CoordinateAsync(InternalTopic log, CoordinatorCall call)
    {
        (PartitionId? partition, string? reason) = await FindCoordinatorAsync(log, call.Key, call.Caller.Timeout);
        return partition is { } found
            ? (await RetryAsync(call with { Topic = found.Topic, Partitions = [new(found.Index, 0)] }))[0]
            : ResultFields.None.ToResult(call.Kind, -1, ErrorCode.CoordinatorNotAvailable, reason);
    }

    /// <summary>Waits until the coordinators' topic exists. Returns the key's partition, or else the reason.</summary>
    public async Task<(PartitionId? Partition, string? Reason)> FindCoordinatorAsync(
        InternalTopic log, string key, TimeSpan timeout)
    {
        (TopicImage? topic, string? reason) = await Retries(timeout, maxPauseMs: 500)
            .RunAsync(async () => await log.EnsureAsync(), static found => found.Item1 is null);
        return (topic is null ? null : new(topic.Id, KeyPartitions.Of(key, topic.Partitions.Count)), reason);
    }

    /// <summary>A retry loop that ends when the broker stops.</summary>
    public Retries Retries(TimeSpan timeout, int maxPauseMs = 100) =>
        new(deadlines.Time, timeout, Stopping) { MaxPauseMs = maxPauseMs };

    /// <summary>For pipelines and polls, which are no single call. False after the deadline, or at a stop.</summary>
    public async ValueTask<bool> PauseAsync(int attempt, long deadline, int maxMs = 100)
    {
        if (deadlines.Now >= deadline || _stopping.IsCancellationRequested)
            return false;
        await Task.Delay(Timing.Retries.PauseAfter(attempt, maxMs), deadlines.Time);
        return true;
    }

    /// <summary>Whether the call's topic or queue may exist. Only its owner knows a direct reply-to queue.</summary>
    public bool Exists(RoutedCall call) => call.Owner is { } owner
        ? (cluster.IsAlive(owner) || cluster.Image.FindQueue(call.Topic) is not null)
            && !LostQueues.Contains(cluster, call.Topic)
        : cluster.Image.FindTopic(call.Topic) is not null;

    private BrokerId LeaderOf(RoutedCall call, int partition) =>
        call.Owner ?? LeaderOf(cluster, call.Kind, call.Topic, partition);
}
