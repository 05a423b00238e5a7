using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Requests;

/// <summary>
/// Reads and changes groups on their coordinators, which authorize the caller. Failures are
/// <see cref="AdminException"/>s. Thread-safe.
/// </summary>
internal sealed class GroupRequests(BrokerRequests requests, LeaderCalls leaders)
{
    public const string HasMembers = "it has members; stop them first, or wait for their sessions to time out";

    /// <summary>The groups that a broker coordinates. Null if it does not respond, or keeps loading them.</summary>
    /// <param name="types">Empty for groups of all types.</param>
    public async Task<CoordinatedGroup[]?> ListAsync(CallContext call, BrokerId broker, params string[] types)
    {
        var request = new ListGroupsRequest();
        request.TypesFilter.AddRange(types);
        BrokerReply<ListGroupsResponse> reply = await leaders.Retries(call.Timeout).RunAsync(
            () => requests.TryBrokerAsync(call, broker, request, 5, () => !leaders.Cluster.IsAlive(broker)),
            static reply => reply.Response is { ErrorCode: not ErrorCode.None });
        return reply.Response is { ErrorCode: ErrorCode.None } listed
            ? [.. listed.Groups.Select(each =>
                new CoordinatedGroup(each.GroupId, each.GroupType, each.GroupState, each.ProtocolType, broker))]
            : null;
    }

    public async Task<GroupMembership> DescribeAsync(CallContext call, string group) =>
        await FindAsync(call, group) ?? throw new AdminException(
            ErrorCode.GroupIdNotFound, $"Group '{group}': the group does not exist: it has no members or offsets.");

    /// <summary>Null if no group has this id, or a share group has.</summary>
    public async Task<GroupMembership?> FindAsync(CallContext call, string group)
    {
        // Version 5 is the last that also describes groups of the consumer protocol (KIP-848).
        var reply = await requests.TryCoordinatorAsync(
            call, group, new DescribeGroupsRequest { Groups = { group } }, 5, each => each.Groups[0].ErrorCode);
        Check(group, reply.Error, reply.Message);
        DescribeGroupsResponse.DescribedGroup found = reply.Response!.Groups[0];
        if (found.GroupState == "Dead")
            return null;

        IEnumerable<AssignedMember> members = found.Members
            .OrderBy(each => each.ClientId, StringComparer.Ordinal)
            .ThenBy(each => each.MemberId, StringComparer.Ordinal)
            .Select(each => new AssignedMember(
                each.MemberId, each.GroupInstanceId, each.ClientId, each.ClientHost,
                found.ProtocolType is Groups.Subscriptions.ProtocolType or Groups.Streams.StreamsState.Type
                    ? Groups.Subscriptions.PartitionsOf(each.MemberAssignment)
                    : []));
        return new(found.GroupState, found.ProtocolType, found.ProtocolData, reply.Broker, [.. members]);
    }

    /// <summary>Omits the groups that the broker no longer coordinates, and all if it does not respond.</summary>
    public async Task<(string Group, int Members)[]> CountMembersAsync(
        CallContext call, BrokerId broker, IEnumerable<string> groups, bool areShare)
    {
        if (areShare)
        {
            ShareGroupDescribeRequest ofShares = new();
            foreach (string group in groups)
                ofShares.GroupIds.Add(group);
            var shares = await requests.TryBrokerAsync(call, broker, ofShares, 1, IsDown);
            return [.. shares.Response?.Groups.Where(each => each.ErrorCode == ErrorCode.None)
                .Select(each => (each.GroupId, each.Members.Count)) ?? []];
        }

        DescribeGroupsRequest request = new();
        foreach (string group in groups)
            request.Groups.Add(group);
        var reply = await requests.TryBrokerAsync(call, broker, request, 5, IsDown);
        return [.. reply.Response?.Groups.Where(each => each.ErrorCode == ErrorCode.None)
            .Select(each => (each.GroupId, each.Members.Count)) ?? []];

        bool IsDown() => !leaders.Cluster.IsAlive(broker);
    }

    /// <summary>Null unless the group is a streams group.</summary>
    public async Task<StreamsDetails?> DescribeStreamsAsync(CallContext call, string group)
    {
        var reply = await requests.TryCoordinatorAsync(
            call, group, new StreamsGroupDescribeRequest { GroupIds = { group } }, 0, each => each.Groups[0].ErrorCode);
        if (reply.Error == ErrorCode.GroupIdNotFound)
            return null;
        Check(group, reply.Error, reply.Message);
        return StreamsDetails.Of(reply.Response!.Groups[0]);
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

        var reply = await requests.TryCoordinatorAsync(call, group, request, 7, ErrorOf);
        Check(group, reply.Error, reply.Message);
        return reply.Response!.Topics.SelectMany(topic => topic.Partitions, (topic, part) => (topic.Name, Part: part))
            .Where(each => each.Part.CommittedOffset >= 0)
            .ToDictionary(
                each => new TopicPartition(each.Name, each.Part.PartitionIndex),
                each => (each.Part.CommittedOffset, each.Part.Metadata));

        static ErrorCode ErrorOf(OffsetFetchResponse response) =>
            response.Topics.SelectMany(topic => topic.Partitions).Select(part => part.ErrorCode)
                .Select(code => code == ErrorCode.UnstableOffsetCommit ? ErrorCode.CoordinatorLoadInProgress : code)
                .FirstOrDefault(code => code != ErrorCode.None, response.ErrorCode);
    }

    /// <summary>Adds one offset to a transaction.</summary>
    public async Task CommitInTransactionAsync(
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

    /// <summary>Commits without being a member, which only an empty group accepts.</summary>
    /// <param name="id">If set, a late request cannot apply to a new topic with the same name.</param>
    public async Task CommitAsync(
        CallContext call, string group, string topic, IEnumerable<ReadPosition> offsets, TopicId? id = null)
    {
        var request = new OffsetCommitRequest { GroupId = group };
        request.Topics.Add(id is null ? new() { Name = topic } : new() { TopicId = id.Value });
        short version = (short)(id is null ? 9 : 10);
        foreach ((int partition, long offset) in offsets)
        {
            request.Topics[0].Partitions.Add(
                new() { PartitionIndex = partition, CommittedOffset = offset, CommittedMetadata = "" });
        }

        var reply = await requests.TryCoordinatorAsync(call, group, request, version, response => response.Topics
            .SelectMany(each => each.Partitions, (_, each) => each.ErrorCode)
            .FirstOrDefault(code => code != ErrorCode.None));
        if (reply.Error == ErrorCode.GroupIdNotFound)
            Check(group, reply.Error, "it is a share group, which takes no consumer offsets; delete it first.");
        Check(group, reply.Error == ErrorCode.UnknownMemberId ? ErrorCode.NonEmptyGroup : reply.Error, reply.Message);
    }

    public async Task DeleteAsync(CallContext call, string group)
    {
        var reply = await requests.TryCoordinatorAsync(
            call, group, new DeleteGroupsRequest { GroupsNames = { group } }, 2, each => each.Results[0].ErrorCode);

        // An attempt whose response was lost may have deleted the group.
        if (reply is not { Error: ErrorCode.GroupIdNotFound, IsUncertain: true })
            Check(group, reply.Error, reply.Message);
    }

    public async Task DeleteOffsetsAsync(CallContext call, string group, string topic, IEnumerable<int> partitions)
    {
        var request = new OffsetDeleteRequest { GroupId = group };
        request.Topics.Add().Name = topic;
        foreach (int partition in partitions)
            request.Topics[0].Partitions.Add().PartitionIndex = partition;

        var reply = await requests.TryCoordinatorAsync(call, group, request, 0, response => response.Topics
            .SelectMany(each => each.Partitions, (_, each) => each.ErrorCode).Prepend(response.ErrorCode)
            .FirstOrDefault(code => code != ErrorCode.None));
        if (reply.Error == ErrorCode.GroupSubscribedToTopic)
            throw Subscribed(group, topic);

        // An attempt whose response was lost may have deleted the group's last offsets.
        if (reply is not { Error: ErrorCode.GroupIdNotFound, IsUncertain: true })
            Check(group, reply.Error, reply.Message);
    }

    public static AdminException Subscribed(string group, string topic) =>
        new(ErrorCode.GroupSubscribedToTopic, $"Group '{group}' has a member that is subscribed to '{topic}'.");

    public static void Check(string group, ErrorCode code, string? message) =>
        AdminException.ThrowIfFailed(
            $"Group '{group}'", code, code == ErrorCode.NonEmptyGroup ? $"{HasMembers}." : message);
}

internal sealed record CoordinatedGroup(
    string Id, string Type, string State, string ProtocolType, BrokerId Coordinator)
{
    public bool IsShare => Type == "share";
}

internal sealed record GroupMembership(
    string State, string ProtocolType, string Protocol, BrokerId Coordinator, AssignedMember[] Members);

internal sealed record AssignedMember(
    string Id, string? InstanceId, string ClientId, string Host, TopicPartition[] Assignment);
