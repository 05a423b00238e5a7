using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Routing;

/// <summary>Like <see cref="GroupRequests"/>, for share groups.</summary>
internal sealed class ShareGroupRequests(BrokerRequests requests)
{
    /// <summary>Succeeds if the share group exists, and fails if a consumer group has the id.</summary>
    public async Task CreateAsync(CallContext call, string group)
    {
        // A reset of no partitions creates the group.
        AlterShareGroupOffsetsRequest request = new() { GroupId = group };
        var response = await requests.ToCoordinatorAsync(call, group, request, 0, each => each.ErrorCode);
        if (response.ErrorCode != ErrorCode.NonEmptyGroup)
            AdminException.ThrowIfFailed(response.ErrorCode, response.ErrorMessage);
    }

    /// <summary>Refuses a consumer group.</summary>
    public async Task DeleteAsync(CallContext call, string group)
    {
        ShareGroupDescribeRequest describe = new() { GroupIds = { group } };
        var found = (await requests.ToCoordinatorAsync(call, group, describe, 1, r => r.Groups[0].ErrorCode)).Groups[0];
        AdminException.ThrowIfFailed(found.ErrorCode, found.ErrorMessage);

        DeleteGroupsRequest delete = new() { GroupsNames = { group } };
        var deleted = await requests.ToCoordinatorAsync(call, group, delete, 2, each => each.Results[0].ErrorCode);
        if (deleted.Results[0].ErrorCode is not (ErrorCode.None or ErrorCode.GroupIdNotFound) and var error)
            throw new AdminException(error, error == ErrorCode.NonEmptyGroup ? GroupRequests.HasMembers : null);
    }

    public async Task<GroupMembership> DescribeAsync(CallContext call, string group)
    {
        var reply = await requests.TryCoordinatorAsync(
            call, group, new ShareGroupDescribeRequest { GroupIds = { group } }, 1, each => each.Groups[0].ErrorCode);
        var found = reply.OrThrow().Groups[0];
        GroupRequests.Check(group, found.ErrorCode, found.ErrorMessage);
        IEnumerable<AssignedMember> members =
            from member in found.Members.OrderBy(each => each.MemberId, StringComparer.Ordinal)
            let assigned = member.Assignment.TopicPartitions
                .SelectMany(topic => topic.Partitions, (topic, index) => new TopicPartition(topic.TopicName, index))
            select new AssignedMember(member.MemberId, null, member.ClientId, member.ClientHost, [.. assigned]);
        return new(found.GroupState, "share", "", reply.Broker, [.. members]);
    }

    /// <summary>Ordered by topic and partition.</summary>
    public async Task<QueuePartition[]> FetchBacklogAsync(CallContext call, string group)
    {
        var request = new DescribeShareGroupOffsetsRequest();
        request.Groups.Add(new() { GroupId = group, Topics = null });
        var reply = await requests.TryCoordinatorAsync(call, group, request, 1, each => each.Groups[0].ErrorCode);
        var found = reply.OrThrow().Groups[0];
        GroupRequests.Check(group, found.ErrorCode, found.ErrorMessage);
        return
        [
            .. from topic in found.Topics.OrderBy(each => each.TopicName, StringComparer.Ordinal)
            from partition in topic.Partitions.OrderBy(each => each.PartitionIndex)
            select BacklogOf(topic.TopicName, partition),
        ];
    }

    /// <summary>Sets the start offsets of an empty group. The coordinator audits the change.</summary>
    public async Task ResetAsync(CallContext call, string group, string topic, IEnumerable<ReadPosition> offsets)
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = group };
        request.Topics.Add().TopicName = topic;
        foreach ((int partition, long offset) in offsets)
            request.Topics[0].Partitions.Add(new() { PartitionIndex = partition, StartOffset = offset });
        var response = await requests.ToCoordinatorAsync(call, group, request, 0, each => each.ErrorCode);
        GroupRequests.Check(group, response.ErrorCode, response.ErrorMessage);
        foreach (var each in response.Responses.SelectMany(result => result.Partitions))
        {
            string cause = each.ErrorMessage ?? ErrorText.MessageFor(each.ErrorCode);
            GroupRequests.Check(group, each.ErrorCode, $"resetting {topic}-{each.PartitionIndex} failed. {cause}");
        }
    }

    private static QueuePartition BacklogOf(string topic, DescribeShareGroupOffsetsResponse.ResponsePartition found)
    {
        bool isKnown = found.ErrorCode == ErrorCode.None;
        string? error = found.ErrorMessage is { Length: > 0 } message ? message
            : isKnown ? null : ErrorText.MessageFor(found.ErrorCode);
        return new(
            topic, found.PartitionIndex, Known(found is { StartOffset: < 0, Lag: 0 } ? 0 : found.StartOffset),
            Known(found.Lag), Known(found.InFlight), Known(found.Delayed), Known(found.OldestAgeMs))
        {
            PendingDeadLetters = found.PendingDeadLetters,
            Error = error ?? found.DeadLetterError,
            IsUnavailable = error is not null,
        };

        long? Known(long value) => isKnown && value >= 0 ? value : null;
    }
}
