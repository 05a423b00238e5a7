using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Reading;
using Broker.Server.Timing;

namespace Broker.Server.Routing.Calls;

/// <summary>Sends calls to leaders: directly to this broker, and over a lane to the others. Thread-safe.</summary>
/// <param name="tunnels">Replaces the lanes until the cluster has their feature level.</param>
internal sealed class LeaderCalls(
    IClusterView cluster, LocalCalls local, IRemoteCalls lanes, IRemoteCalls tunnels, Deadlines deadlines)
{
    /// <summary>The longest that one attempt waits for a quorum.</summary>
    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);

    private readonly SessionLocks _locks = local.NewLocks();
    private readonly CancellationTokenSource _stopping = new();

    public IClusterView Cluster => cluster;

    public Deadlines Deadlines => deadlines;

    public LeaderWatch Watch { get; } = new();

    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Without lanes, remote calls neither keep their order nor wait for records.</summary>
    public bool HasLanes => cluster.Image.Level >= FeatureLevel.RoutingLanes;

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
        ? [(LeaderOf(cluster, call.Kind, call.Topic, call.Partition), call)]
        : [
            .. call.Partitions.GroupBy(each => LeaderOf(cluster, call.Kind, call.Topic, each.Partition))
                .Select(led => (led.Key, call with { Partitions = [.. led] })),
        ];

    /// <summary>One attempt on the leader of the call's only partition.</summary>
    public Task<RoutedResult> CallAsync(RoutedCall call) =>
        CallAsync(LeaderOf(cluster, call.Kind, call.Topic, call.Partition), call);

    /// <summary>One attempt. Writes to one broker arrive in the order of the calls, as do all other calls.</summary>
    public Task<RoutedResult> CallAsync(BrokerId broker, RoutedCall call)
    {
        if (call.Caller.Timeout > AttemptTimeout)
            call = call with { Caller = call.Caller with { Timeout = AttemptTimeout } };
        if (broker == cluster.Self)
            return local.RunAsync(call, _locks);
        return cluster.Image.Brokers.TryGetValue(broker, out BrokerRegistration? remote)
            ? (HasLanes ? lanes : tunnels).CallAsync(remote, call)
            : Task.FromResult(RoutedResult.Of(call, ErrorCode.LeaderNotAvailable, "The partition has no leader."));
    }

    /// <summary>Retries each partition until the caller's timeout. The results are in order, without records.</summary>
    /// <param name="isRepeatable">False does not retry an attempt whose outcome is unknown.</param>
    public async Task<PartResult[]> RetryAsync(RoutedCall call, bool isRepeatable = true)
    {
        long deadline = deadlines.After(call.Caller.Timeout);
        Dictionary<int, PartResult> results = [];
        ReadPosition[] pending = call.Partitions;
        for (int attempt = 0; ; attempt++)
        {
            if (cluster.Image.FindTopic(call.Topic) is null)
                return RoutedResult.Of(call, ErrorCode.UnknownTopicOrPartition, "The topic was deleted.").Parts;

            var attempts = Array.ConvertAll(
                Split(call with { Partitions = pending }), each => CallAsync(each.Leader, each.Call));
            foreach (Task<RoutedResult> each in attempts)
            {
                using RoutedResult result = await each;
                foreach (PartResult part in result.Parts)
                {
                    bool wasUncertain = results.GetValueOrDefault(part.Index) is { IsUncertain: true };
                    results[part.Index] = wasUncertain ? part with { WasUncertain = true } : part;
                }
            }

            pending = Array.FindAll(pending, each => results[each.Partition] is { IsRetriable: true } failed
                && (isRepeatable || !failed.IsUncertain));
            if (pending.Length == 0 || !await PauseAsync(attempt, deadline))
                return Array.ConvertAll(call.Partitions, each => results[each.Partition]);
        }
    }

    /// <summary>Retries a call on the coordinator of a group or transactional id.</summary>
    public async Task<PartResult> CoordinateAsync(InternalTopic log, CoordinatorCall call)
    {
        long deadline = deadlines.After(call.Caller.Timeout);
        for (int attempt = 0; ; attempt++)
        {
            (TopicImage? topic, string? reason) = await log.EnsureAsync();
            if (topic is not null)
            {
                var partition = new ReadPosition(KeyPartitions.Of(call.Key, topic.Partitions.Count), 0);
                return (await RetryAsync(call with { Topic = topic.Id, Partitions = [partition] }))[0];
            }

            if (!await PauseAsync(attempt, deadline))
                return ResultFields.None.ToResult(call.Kind, -1, ErrorCode.CoordinatorNotAvailable, reason);
        }
    }

    /// <summary>Backs off before a retry. False if the deadline has passed or the broker is stopping.</summary>
    public async ValueTask<bool> PauseAsync(int attempt, long deadline, int maxMs = 100)
    {
        if (deadlines.Now >= deadline || _stopping.IsCancellationRequested)
            return false;
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(2 << Math.Min(attempt, 16), maxMs)), deadlines.Time);
        return true;
    }
}
