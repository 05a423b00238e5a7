using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Groups;

/// <inheritdoc cref="IGroupClient"/>
internal sealed class GroupClient : IGroupClient
{
    private const string NothingIsKnown = "Dead";

    private readonly AdminClient _admin;
    private readonly CoordinatorCalls _coordinators;
    private readonly GroupSurveyor _surveyor;
    private readonly LogBounds _bounds;
    private readonly OffsetResets _resets;

    internal GroupClient(ClientOptions options, ConnectionPool pool, AdminClient admin)
    {
        _admin = admin;
        _coordinators = new CoordinatorCalls(options, pool, admin);
        _surveyor = new GroupSurveyor(options, pool);
        _bounds = new LogBounds(options, pool, admin);
        _resets = new OffsetResets(admin, _coordinators, _bounds);
    }

    public async Task<GroupSurvey> ListAsync(CancellationToken token = default)
    {
        ClusterDescription cluster = await _admin.DescribeClusterAsync(token).ConfigureAwait(false);
        return await _surveyor.AskAsync(cluster.Brokers, token).ConfigureAwait(false);
    }

    public async Task<GroupDescription> DescribeAsync(string group, CancellationToken token = default)
    {
        string failed = $"group '{group}' can't be described";
        DescribeGroupsRequest question = new();
        question.Groups.Add(group);
        CoordinatorAnswer<DescribeGroupsResponse> answer = await _coordinators
            .AskAsync(group, question, response => response.Groups.Single().ErrorCode, token)
            .ConfigureAwait(false);
        DescribeGroupsResponse.DescribedGroup told = answer.OrThrow(failed).Groups.Single();
        (string state, string type, string protocol) = (told.GroupState, told.ProtocolType, told.ProtocolData);
        IEnumerable<MemberDescription> found = told.Members.Select(member => Describe(member, told.ProtocolType));

        // Apache Kafka's DescribeGroups covers only classic groups.
        if (state == NothingIsKnown
            && await OrNullAsync(DescribeConsumerGroupAsync(group, token)).ConfigureAwait(false) is { } other)
        {
            (state, type, protocol) = (other.State, Assignments.ProtocolType, other.Assignor);
            found = other.Members.Select(member => member.Member);
        }

        StreamsGroupDescription? streams = state == NothingIsKnown || type == StreamsDescriptions.ProtocolType
            ? await OrNullAsync(DescribeStreamsGroupAsync(group, token)).ConfigureAwait(false)
            : null;
        if (streams is not null)
        {
            found = state == NothingIsKnown && streams.Members.Count > 0
                ? StreamsDescriptions.MembersOf(streams, await _admin.ListTopicsAsync(token).ConfigureAwait(false))
                : told.Members.Select(member => Describe(member, Assignments.ProtocolType));
            (state, type) = (streams.State, StreamsDescriptions.ProtocolType);
        }
        else if (state == NothingIsKnown)
        {
            const string cause = "the group does not exist: it has no members or committed offsets";
            throw new RequestException(ErrorCode.GroupIdNotFound, failed, cause);
        }

        MemberDescription[] members =
        [
            .. found
                .OrderBy(member => member.ClientId, StringComparer.Ordinal)
                .ThenBy(member => member.Id, StringComparer.Ordinal),
        ];
        IReadOnlyDictionary<TopicPartition, Offset> committed =
            await CommittedAsync(group, failed, token).ConfigureAwait(false);
        IReadOnlyList<GroupProgress> progress = Progress.Of(members, committed, await _bounds
            .FindAsync(Progress.Partitions(members, committed), StartPosition.Latest, token)
            .ConfigureAwait(false));
        TopicPartition[] lagging = [.. progress.Where(one => one.Lag > 0).Select(one => one.Partition)];
        progress = Progress.WithExpired(
            progress, await _bounds.FindAsync(lagging, StartPosition.Earliest, token).ConfigureAwait(false));
        var gaps = await _admin.FindGapsAsync(lagging.Select(one => one.Topic), token).ConfigureAwait(false);
        progress = [.. progress.Select(one => one with { Gaps = gaps.GetValueOrDefault(one.Partition, one.Gaps) })];
        return new(group, state, type, protocol, answer.Coordinator, members, progress) { Streams = streams };
    }

    public async Task DeleteAsync(string group, CancellationToken token = default)
    {
        DeleteGroupsRequest question = new();
        question.GroupsNames.Add(group);
        CoordinatorAnswer<DeleteGroupsResponse> answer = await _coordinators
            .AskAsync(group, question, response => response.Results.Single().ErrorCode, token)
            .ConfigureAwait(false);
        switch (answer)
        {
            case { Error: ErrorCode.GroupIdNotFound, IsUncertain: true }:
                return; // by an earlier try, whose answer did not come
            case { Error: ErrorCode.NonEmptyGroup }:
                throw new RequestException(answer.Error, $"group '{group}' was not deleted", Remedy.ForMembers);
            default:
                answer.OrThrow(CoordinatorCalls.Passes(answer.Error) && answer.IsUncertain
                    ? $"group '{group}' may or may not have been deleted"
                    : $"group '{group}' was not deleted");
                return;
        }
    }

    public async Task<IReadOnlyList<OffsetReset>> PlanResetAsync(
        string group, string topic, StartPosition to, CancellationToken token = default)
    {
        GroupDescription described = await DescribeAsync(group, token).ConfigureAwait(false);
        return await _resets.PlanAsync(described, topic, to, token).ConfigureAwait(false);
    }

    public Task ResetAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token = default) =>
        _resets.CommitAsync(group, resets, token);

    public Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(
        string group, CancellationToken token = default) =>
        CommittedAsync(group, $"group '{group}': offset fetch failed", token);

    public async Task DeleteOffsetsAsync(
        string group, IEnumerable<TopicPartition> partitions, CancellationToken token = default)
    {
        OffsetDeleteRequest request = new() { GroupId = group };
        foreach (var byTopic in partitions.Distinct().GroupBy(each => each.Topic, each => each.Partition))
        {
            var topic = request.Topics.Add();
            topic.Name = byTopic.Key;
            foreach (int index in byTopic)
                topic.Partitions.Add().PartitionIndex = index;
        }

        string failed = $"group '{group}': offset deletion failed";
        var result = await _coordinators.AskAsync(group, request, each => each.ErrorCode, token).ConfigureAwait(false);
        foreach (var topic in result.OrThrow(failed).Topics)
        {
            foreach (var each in topic.Partitions)
                AdminClient.ThrowIfFailed(each.ErrorCode, $"{failed} for {topic.Name}-{each.PartitionIndex}", null);
        }
    }

    public async Task RemoveMemberAsync(string group, MemberDescription member, CancellationToken token = default)
    {
        LeaveGroupRequest request = new() { GroupId = group };
        request.Members.Add(new() { MemberId = member.Id, GroupInstanceId = member.InstanceId });
        string failed = $"group '{group}': removing member '{member.InstanceId ?? member.Id}' failed";
        var result = await _coordinators.AskAsync(group, request, each => each.ErrorCode, token).ConfigureAwait(false);
        ErrorCode code = result.OrThrow(failed).Members.Single().ErrorCode;
        if (!(code == ErrorCode.UnknownMemberId && result.IsUncertain))
            AdminClient.ThrowIfFailed(code, failed, null);
    }

    /// <summary>The epochs, subscriptions and target assignments of a KIP-848 group.</summary>
    /// <exception cref="RequestException">The group does not exist or uses the classic protocol.</exception>
    public async Task<ConsumerGroupDescription> DescribeConsumerGroupAsync(
        string group, CancellationToken token = default)
    {
        ConsumerGroupDescribeRequest request = new() { GroupIds = { group } };
        var result = await _coordinators.AskAsync(group, request, each => each.Groups.Single().ErrorCode, token)
            .ConfigureAwait(false);
        var found = (result with { Detail = result.Detail ?? result.Response?.Groups[0].ErrorMessage })
            .OrThrow($"group '{group}' can't be described").Groups[0];
        ConsumerGroupMember[] members = [.. found.Members.Select(DescribeConsumer)];
        return new(group, found.GroupState, found.GroupEpoch, found.AssignmentEpoch, found.AssignorName, members);
    }

    /// <summary>The topology, members and tasks of a streams group (KIP-1071).</summary>
    /// <exception cref="RequestException">
    /// The group does not exist or has another type (<see cref="ErrorCode.GroupIdNotFound"/>), or the broker has no
    /// streams groups (<see cref="ErrorCode.UnsupportedVersion"/>).
    /// </exception>
    public async Task<StreamsGroupDescription> DescribeStreamsGroupAsync(
        string group, CancellationToken token = default)
    {
        StreamsGroupDescribeRequest request = new() { GroupIds = { group } };
        var result = await _coordinators.AskAsync(group, request, each => each.Groups.Single().ErrorCode, token)
            .ConfigureAwait(false);
        result = result with { Detail = result.Detail ?? result.Response?.Groups[0].ErrorMessage };
        return StreamsDescriptions.Of(result.OrThrow($"group '{group}' can't be described").Groups[0]);
    }

    private static async Task<T?> OrNullAsync<T>(Task<T> description)
        where T : class
    {
        try
        {
            return await description.ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code is ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

    private static ConsumerGroupMember DescribeConsumer(ConsumerGroupDescribeResponse.Member member)
    {
        IEnumerable<TopicPartition> assigned = member.Assignment.TopicPartitions
            .SelectMany(topic => topic.Partitions.Select(index => new TopicPartition(topic.TopicName, index)));
        IEnumerable<TopicPartition> target = member.TargetAssignment.TopicPartitions
            .SelectMany(topic => topic.Partitions.Select(index => new TopicPartition(topic.TopicName, index)));
        return new ConsumerGroupMember(
            new(member.MemberId, member.InstanceId, member.ClientId, member.ClientHost, [.. assigned]),
            member.MemberEpoch,
            member.RackId,
            [.. member.SubscribedTopicNames],
            member.SubscribedTopicRegex,
            [.. target]);
    }

    private async Task<IReadOnlyDictionary<TopicPartition, Offset>> CommittedAsync(
        string group, string failed, CancellationToken token)
    {
        OffsetFetchRequest question = new();
        OffsetFetchRequest.OffsetFetchRequestGroup asked = question.Groups.Add();
        asked.GroupId = group;
        asked.Topics = null;
        CoordinatorAnswer<OffsetFetchResponse> answer = await _coordinators
            .AskAsync(group, question, response => response.Groups.Single().ErrorCode, token)
            .ConfigureAwait(false);
        Dictionary<TopicPartition, Offset> committed = [];
        foreach (OffsetFetchResponse.OffsetFetchResponseTopics topic in answer.OrThrow(failed).Groups.Single().Topics)
        {
            foreach (OffsetFetchResponse.OffsetFetchResponsePartitions partition in topic.Partitions)
            {
                AdminClient.ThrowIfFailed(partition.ErrorCode, failed, null);
                if (partition.CommittedOffset >= 0)
                {
                    committed[new TopicPartition(topic.Name, partition.PartitionIndex)] =
                        new Offset(partition.CommittedOffset);
                }
            }
        }

        return committed;
    }

    private static MemberDescription Describe(
        DescribeGroupsResponse.DescribedGroupMember member, string protocolType) => new(
        member.MemberId,
        member.GroupInstanceId,
        member.ClientId,
        member.ClientHost,
        Assignments.Read(protocolType, member.MemberAssignment));
}
