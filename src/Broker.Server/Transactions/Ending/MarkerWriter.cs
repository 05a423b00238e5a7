using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Ending;

/// <summary>Writes a transaction's marker to each of its partitions, and retries without limit.</summary>
internal sealed class MarkerWriter(
    IClusterView cluster,
    IPeerSender peers,
    Func<ImmutableArray<MarkerRequest>, Task<ImmutableArray<EndOutcome>>> writeLocally,
    TimeProvider time)
{
    public static readonly PeerCall<ImmutableArray<MarkerRequest>, ImmutableArray<EndOutcome>> Call = new(
        PeerMethods.WriteMarkers,
        PeerCodec.Json(MarkerJson.Default.ImmutableArrayMarkerRequest),
        PeerCodec.Json(MarkerJson.Default.ImmutableArrayEndOutcome))
    {
        Matches = (requests, outcomes) => outcomes.Length == requests.Length,
    };

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>Completes when every partition that still exists has the marker, or has fenced the request.</summary>
    /// <param name="coordinator">The coordinator's term, which is the marker's coordinator epoch.</param>
    /// <param name="confirm">
    /// For a single-use id, a read barrier of the coordinator. Its markers have no transaction number, which lets
    /// partitions drop the producer.
    /// </param>
    public async Task EndAsync(
        TransactionState state, Term coordinator, Func<Task<bool>>? confirm, CancellationToken cancellation)
    {
        // The caller holds a lock.
        await Task.Yield();
        ImmutableSortedSet<TopicPartition> left = state.Partitions;
        for (TimeSpan pause = ShortestPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            left = await TryAsync(state, left, coordinator, confirm, cancellation);
            if (left.Count == 0)
                return;
            await Task.Delay(pause, time, cancellation);
        }
    }

    private async Task<ImmutableSortedSet<TopicPartition>> TryAsync(
        TransactionState state,
        ImmutableSortedSet<TopicPartition> partitions,
        Term coordinator,
        Func<Task<bool>>? confirm,
        CancellationToken cancellation)
    {
        var calls = new SortedDictionary<BrokerId, List<(TopicPartition Partition, MarkerRequest Wish)>>();
        var gone = new List<TopicPartition>();
        bool numbers = confirm is null;
        foreach (TopicPartition partition in partitions)
        {
            if (FindTopic(partition) is not { } topic)
            {
                gone.Add(partition);
                continue;
            }

            LeaderView leader = cluster.LeaderOf(topic, partition.Partition);
            if (leader.Leader == BrokerId.None)
                continue;
            if (!calls.TryGetValue(leader.Leader, out var wishes))
                calls.Add(leader.Leader, wishes = []);
            wishes.Add((partition, WishOf(state, topic, partition, leader, coordinator) with { IsNumbered = numbers }));
        }

        // The terms were read first, so a successor's transaction cannot have begun in an earlier one.
        if (calls.Count > 0 && confirm is not null && !await confirm())
            return partitions;

        ImmutableSortedSet<TopicPartition>.Builder left = partitions.ToBuilder();
        IReadOnlyList<TopicPartition>[] ended = new IReadOnlyList<TopicPartition>[calls.Count];
        await Waiting.AllAsync(calls.Select(
            async (call, i) => ended[i] = await CallAsync(call.Key, call.Value, cancellation)));
        foreach (TopicPartition partition in ended.SelectMany(some => some))
            left.Remove(partition);
        if (gone.Count > 0)
            await ForgetAsync(gone, left, cancellation);
        return left.ToImmutable();
    }

    private async Task<IReadOnlyList<TopicPartition>> CallAsync(
        BrokerId leader,
        List<(TopicPartition Partition, MarkerRequest Wish)> wishes,
        CancellationToken cancellation)
    {
        ImmutableArray<MarkerRequest> requests = [.. wishes.Select(each => each.Wish)];
        ImmutableArray<EndOutcome> outcomes = leader == cluster.Self ? await writeLocally(requests)
            : await peers.SendAsync(leader, Call, requests, Patience, cancellation) is { IsOk: true } reply
            ? reply.Value
            : [];
        return [.. wishes.Zip(outcomes).Where(each => each.Second is EndOutcome.Ended or EndOutcome.Fenced)
            .Select(each => each.First.Partition)];
    }

    // A new coordinator's metadata may lag, so a topic counts as deleted only after a read barrier.
    private async Task ForgetAsync(
        List<TopicPartition> gone, ImmutableSortedSet<TopicPartition>.Builder left, CancellationToken cancellation)
    {
        if (!await cluster.BarrierAsync(Patience, cancellation))
            return;
        foreach (TopicPartition partition in gone)
        {
            if (FindTopic(partition) is null)
                left.Remove(partition);
        }
    }

    // The topic may have been recreated with fewer partitions.
    private TopicImage? FindTopic(TopicPartition partition) =>
        cluster.Image.FindTopic(partition.Topic) is { } topic && partition.Partition < topic.Partitions.Count
            ? topic
            : null;

    private static MarkerRequest WishOf(
        TransactionState state, TopicImage topic, TopicPartition partition, LeaderView leader, Term coordinator) => new(
        new PartitionId(topic.Id, partition.Partition),
        leader.Epoch.Value,
        state.Producer.Value,
        state.Epoch,
        state.IsCommit,
        state.Number,
        coordinator.Value);
}

[JsonSerializable(typeof(ImmutableArray<MarkerRequest>))]
[JsonSerializable(typeof(ImmutableArray<EndOutcome>))]
internal sealed partial class MarkerJson : JsonSerializerContext;
