using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Routing;

/// <summary>The steps of queue operations that run on a group's coordinator. Thread-safe.</summary>
internal sealed class QueueRequests(BrokerRequests requests)
{
    public static AdminException Failure(ErrorCode code, string? message) => new(code, code == ErrorCode.NonEmptyGroup
        ? "it has members; stop them first, or wait for their sessions to time out"
        : message);

    /// <summary>Succeeds if the share group exists, and fails if a consumer group has the id.</summary>
    public async Task CreateShareGroupAsync(CallContext call, string group)
    {
        // A reset of no partitions creates the group.
        AlterShareGroupOffsetsRequest request = new() { GroupId = group };
        var response = await requests.ToCoordinatorAsync(call, group, request, 0, each => each.ErrorCode);
        if (response.ErrorCode != ErrorCode.NonEmptyGroup)
            AdminException.ThrowIfFailed(response.ErrorCode, response.ErrorMessage);
    }

    /// <summary>Refuses a consumer group.</summary>
    public async Task DeleteShareGroupAsync(CallContext call, string group)
    {
        ShareGroupDescribeRequest describe = new() { GroupIds = { group } };
        var found = (await requests.ToCoordinatorAsync(call, group, describe, 1, r => r.Groups[0].ErrorCode)).Groups[0];
        AdminException.ThrowIfFailed(found.ErrorCode, found.ErrorMessage);

        DeleteGroupsRequest delete = new() { GroupsNames = { group } };
        var deleted = await requests.ToCoordinatorAsync(call, group, delete, 2, each => each.Results[0].ErrorCode);
        if (deleted.Results[0].ErrorCode is not (ErrorCode.None or ErrorCode.GroupIdNotFound) and var error)
            throw Failure(error, null);
    }

    /// <param name="stableIn">Fetches only this topic's offsets, once no transaction has any pending.</param>
    public async Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> FetchOffsetsAsync(
        CallContext call, string group, Destination? stableIn = null)
    {
        OffsetFetchRequest request = new() { GroupId = group, Topics = null };
        if (stableIn is { } only)
        {
            // A request for all topics would omit a partition whose first commit is pending.
            request.RequireStable = true;
            request.Topics = new();
            request.Topics.Add().Name = only.Name;
            foreach (int index in Enumerable.Range(0, only.Partitions))
                request.Topics[0].PartitionIndexes.Add(index);
        }

        OffsetFetchResponse response = await requests.ToCoordinatorAsync(call, group, request, 7, ErrorOf);
        AdminException.ThrowIfFailed(ErrorOf(response));
        return response.Topics.SelectMany(topic => topic.Partitions, (topic, part) => (topic.Name, Part: part))
            .Where(each => stableIn is null || each.Part.CommittedOffset >= 0)
            .ToDictionary(
                each => new TopicPartition(each.Name, each.Part.PartitionIndex),
                each => (each.Part.CommittedOffset, each.Part.Metadata));

        static ErrorCode ErrorOf(OffsetFetchResponse response) =>
            response.Topics.SelectMany(topic => topic.Partitions).Select(part => part.ErrorCode)
                .Select(code => code == ErrorCode.UnstableOffsetCommit ? ErrorCode.CoordinatorLoadInProgress : code)
                .FirstOrDefault(code => code != ErrorCode.None, response.ErrorCode);
    }

    /// <summary>Adds one offset to a transaction.</summary>
    public async Task CommitOffsetAsync(
        CallContext call, string group, TransactionClaim claim, TopicPartition partition, long offset, string metadata)
    {
        TxnOffsetCommitRequest request = new()
        {
            TransactionalId = claim.Id,
            GroupId = group,
            ProducerId = claim.Producer,
            ProducerEpoch = claim.Epoch,
        };
        request.Topics.Add().Name = partition.Topic;
        request.Topics[0].Partitions.Add(
            new() { PartitionIndex = partition.Partition, CommittedOffset = offset, CommittedMetadata = metadata });
        AdminException.ThrowIfFailed(ErrorOf(await requests.ToCoordinatorAsync(call, group, request, 5, ErrorOf)));

        static ErrorCode ErrorOf(TxnOffsetCommitResponse response) => response.Topics[0].Partitions[0].ErrorCode;
    }

    public async Task<bool> ShareGroupReadsAsync(CallContext call, string group, string topic)
    {
        DescribeShareGroupOffsetsRequest request = new() { Groups = { new() { GroupId = group, Topics = null } } };
        var found = (await requests.ToCoordinatorAsync(call, group, request, 0, r => r.Groups[0].ErrorCode)).Groups[0];
        AdminException.ThrowIfFailed(found.ErrorCode, found.ErrorMessage);
        return found.Topics.Any(each => each.TopicName == topic);
    }

    public async Task<bool> IsConsumerGroupAsync(CallContext call, string group)
    {
        DescribeGroupsRequest request = new() { Groups = { group } };
        var found = (await requests.ToCoordinatorAsync(call, group, request, 5, r => r.Groups[0].ErrorCode)).Groups[0];
        AdminException.ThrowIfFailed(found.ErrorCode);
        return found.GroupState != "Dead";
    }

    /// <summary>Whether the group has an offset in the topic, or a member with one of its partitions.</summary>
    public async Task<bool> ConsumerGroupReadsAsync(CallContext call, string group, string topic)
    {
        if ((await FetchOffsetsAsync(call, group)).Keys.Any(each => each.Topic == topic))
            return true;
        DescribeGroupsRequest request = new() { Groups = { group } };
        var found = (await requests.ToCoordinatorAsync(call, group, request, 5, r => r.Groups[0].ErrorCode)).Groups[0];
        AdminException.ThrowIfFailed(found.ErrorCode);
        return found.Members.Any(member => Groups.Subscriptions.Assigns(member.MemberAssignment, topic));
    }
}
