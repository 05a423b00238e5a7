using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Client.Queues;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Groups;

/// <summary>Reads where groups of any type stand, without joining or creating them.</summary>
internal static class GroupPositions
{
    public const string Share = "share";

    private const int PartitionsPerRequest = 2000;
    private const int GroupsInFlight = 256;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether Kafka Streams would give this name to an internal topic of the application.</summary>
    public static bool IsStreamsTopic(string group, string topic) =>
        topic.StartsWith(group, StringComparison.Ordinal) && topic.AsSpan(group.Length) is ['-', ..]
        && topic.Split('-') is [.., "changelog" or "repartition"]
            or [.., "subscription", "registration" or "response", "topic"];

    public static bool IsRunning(GroupListing group) => group.State.ToUpperInvariant() is not ("EMPTY" or "DEAD");

    /// <summary>Fails instead of omitting the groups of an unavailable coordinator.</summary>
    public static async Task<Dictionary<string, GroupListing>> ListAsync(ClusterState cluster, string role)
    {
        // Read once here, before many groups need the brokers at the same time.
        await cluster.BrokersAsync();
        MetadataRequest request = new() { AllowAutoTopicCreation = false, ElectedLeadersOnly = true };
        request.Topics!.Add().Name = InternalTopics.ConsumerOffsets;
        for (long started = cluster.Clock.GetTimestamp(); ; await Task.Delay(RetryDelay, cluster.Clock, cluster.Token))
        {
            bool isLast = cluster.Clock.GetElapsedTime(started) > ListTimeout;
            var log = (await cluster.Client.SendToControllerAsync(request, cluster.Token)).Topics.Single();
            GroupSurvey survey = await cluster.Client.Groups.ListAsync(cluster.Token);
            string? cause = log.Partitions.Any(each => each.LeaderId.Value < 0)
                ? $"a partition of {log.Name} has no leader"
                : survey.Silent.Values.FirstOrDefault();
            if (cause is null)
                return survey.Groups.ToDictionary(group => group.Id);
            if (isLast)
                throw new IOException($"cannot list all groups of the {role}: {cause}; try again when it is healthy");
        }
    }

    /// <param name="isStable">Whether to fail while a transaction is about to change the offsets.</param>
    public static async Task<GroupPosition[]> ReadAsync(ClusterState cluster, GroupListing group, bool isStable) =>
    [
        .. (await (group.ProtocolType == Share
            ? ReadShareAsync(cluster, group.Id)
            : FetchAsync(cluster, group, isStable)))
            .OrderBy(each => each.Partition.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition.Partition),
    ];

    /// <summary>Runs a step for many groups. Their requests are pipelined, so they share the round trips.</summary>
    public static Task ForEachAsync(
        IEnumerable<GroupMove> groups, Func<GroupMove, Task> step, CancellationToken token) =>
        Concurrently.ForEachAsync(groups, GroupsInFlight, step, token);

    /// <summary>The groups that have positions in these topics, or that have an error in place of them.</summary>
    public static async Task<GroupMove[]> SurveyAsync(
        ClusterState cluster, Predicate<string> topics, string[] skipped, string role = "source")
    {
        GroupMove[] groups =
        [
            .. from listing in (await ListAsync(cluster, role)).Values
               where !skipped.Contains(listing.Id)
               select new GroupMove(listing),
        ];
        await ForEachAsync(groups, each => each.TryAsync(() => FillAsync(each)), cluster.Token);
        return Array.FindAll(groups, each => each is not { Positions: [], Errors: [] });

        async Task FillAsync(GroupMove group) => group.Positions =
            Array.FindAll(await ReadAsync(cluster, group.Listing, isStable: false), at => topics(at.Partition.Topic));
    }

    /// <summary>The groups that have an offset in each partition of the source.</summary>
    public static async Task<ILookup<TopicPartition, (GroupListing Group, long Offset)>> ReadersAsync(
        ClusterState source)
    {
        GroupMove[] groups = await SurveyAsync(source, _ => true, []);
        return Array.Find(groups, each => each.Errors is not []) is { } failed
            ? throw new IOException($"group '{failed.Listing.Id}': {failed.Errors[0]}")
            : groups.SelectMany(each => each.Positions, (each, at) => (each.Listing, At: at))
                .ToLookup(each => each.At.Partition, each => (each.Listing, each.At.Offset));
    }

    /// <summary>Names each partition, because a request for all omits one whose first commit is pending.</summary>
    public static async Task RequireNoPendingCommitAsync(
        ClusterState cluster, GroupListing group, Predicate<string> topics)
    {
        IEnumerable<TopicPartition> partitions =
            from topic in (await cluster.TopicsAsync()).Values
            where topics(topic.Name)
            from index in Enumerable.Range(0, topic.Partitions)
            select new TopicPartition(topic.Name, index);
        foreach (TopicPartition[] chunk in partitions.Chunk(PartitionsPerRequest))
        {
            OffsetFetchRequest request = new() { RequireStable = true };
            request.Groups.Add().GroupId = group.Id;
            foreach (var indexes in chunk.GroupBy(each => each.Topic, each => each.Partition))
            {
                var topic = request.Groups[0].Topics!.Add();
                topic.Name = indexes.Key;
                topic.PartitionIndexes.AddRange(indexes);
            }

            IResponse response = await SendAsync(cluster, group, request);
            response.ForEachError(code =>
            {
                if (code is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
                    throw Unreadable(code);
            });
        }
    }

    /// <summary>Kafka reports a drained share group with an old start offset and a lag of 0.</summary>
    /// <param name="later">Read after the end, so that its lag covers all records before that.</param>
    internal static GroupPosition PositionOf(QueueProgress progress, Offset end, QueueProgress? later) =>
        progress.Backlog == 0 && later is { Backlog: 0, PendingDeadLetters: 0 }
            ? new(progress.Partition, Math.Max(end.Value, progress.StartOffset!.Value.Value), "")
            : new(progress.Partition, progress.StartOffset!.Value.Value, "", ProblemOf(progress, end));

    // The broker that has listed a group is almost always still its coordinator, which saves the lookup.
    private static async Task<OffsetFetchResponse> SendAsync(
        ClusterState cluster, GroupListing group, OffsetFetchRequest request)
    {
        try
        {
            if (Array.Find(await cluster.BrokersAsync(), each => each.Id == group.Coordinator) is { } broker
                && await cluster.Client.SendToBrokerAsync(broker, request, cluster.Token) is var response
                && response.Groups.Single().ErrorCode == ErrorCode.None)
            {
                return response;
            }
        }
        catch (Client.UnreachableException)
        {
            // The lookup finds its successor.
        }

        return await cluster.Client.SendToCoordinatorAsync(group.Id, request, cluster.Token);
    }

    private static async Task<IEnumerable<GroupPosition>> FetchAsync(
        ClusterState cluster, GroupListing group, bool isStable)
    {
        OffsetFetchRequest request = new() { RequireStable = isStable };
        request.Groups.Add(new() { GroupId = group.Id, Topics = null });
        OffsetFetchResponse response = await SendAsync(cluster, group, request);
        ((IResponse)response).ForEachError(code =>
        {
            if (code != ErrorCode.None)
                throw Unreadable(code);
        });
        return from topic in response.Groups.Single().Topics
               from each in topic.Partitions
               where each.CommittedOffset >= 0
               select new GroupPosition(
                   new(topic.Name, each.PartitionIndex), each.CommittedOffset, each.Metadata ?? "");
    }

    private static RequestException Unreadable(ErrorCode code) => new(
        code,
        "its offsets cannot be read",
        code == ErrorCode.UnstableOffsetCommit ? "a transaction is open; wait until it ends" : null);

    private static async Task<IEnumerable<GroupPosition>> ReadShareAsync(ClusterState cluster, string group)
    {
        QueueProgress[] known = await ReadProgressAsync(cluster, group);
        var ends = await cluster.Client.Partitions.ListOffsetsAsync(
            known.Select(each => each.Partition), StartPosition.Latest, token: cluster.Token);
        var later = (await ReadProgressAsync(cluster, group)).ToDictionary(each => each.Partition);
        return known.Select(each => PositionOf(each, ends[each.Partition], later.GetValueOrDefault(each.Partition)));
    }

    private static async Task<QueueProgress[]> ReadProgressAsync(ClusterState cluster, string group)
    {
        IReadOnlyList<QueueProgress> all = await cluster.Client.Queues.ListOffsetsAsync(group, cluster.Token);
        return all.FirstOrDefault(each => each is { StartOffset: null, Error: not null }) is { } failed
            ? throw new IOException($"its offset in {failed.Partition} cannot be read: {failed.Error}")
            : [.. all.Where(each => each.StartOffset is not null)];
    }

    // Kafka's lag is the distance to the end, less the records after the start offset that are finished.
    private static string? ProblemOf(QueueProgress progress, Offset end) =>
        progress.InFlight > 0 ? $"its workers hold {CountText.Of(progress.InFlight.Value, "record")}; stop them"
        : progress.PendingDeadLetters > 0 ? "it has dead letters that are not written yet; see `broker queue describe`"
        : (progress.Finished ?? end - progress.StartOffset!.Value - (progress.Backlog ?? 0)) is > 0 and var finished
            ? $"up to {CountText.Of(finished, "finished record")} after its start offset would be delivered again; "
                + "let it finish the others"
        : null;
}

/// <param name="Offset">The committed offset, or a share group's start offset.</param>
/// <param name="Problem">Why the offset alone does not describe the group's progress.</param>
internal sealed record GroupPosition(TopicPartition Partition, long Offset, string Metadata, string? Problem = null);
