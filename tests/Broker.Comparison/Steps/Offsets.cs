using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>The offsets of the sequence's group, and its administration.</summary>
internal sealed class Offsets(Session session, Topics topics, Member[] members)
{
    public Coordinator Group => session.Group("g");

    private Dice Dice => session.Dice;

    public Task CommitAsync()
    {
        OffsetCommitRequest request = new() { GroupId = Group.Key };
        (request.MemberId, request.GenerationId, request.GroupInstanceId, bool isNew) = AnyClaim();
        foreach ((string name, TopicId id, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            (topic.Name, topic.TopicId) = (name, id);
            foreach (int index in partitions)
            {
                var entry = topic.Partitions.Add();
                entry.PartitionIndex = index;
                (entry.CommittedOffset, entry.CommittedLeaderEpoch, entry.CommittedMetadata) = AnyOffset();
                if (Dice.Chance(4) && request.MemberId != "")
                    entry.CommittedMetadata = new('m', 5_000);
            }
        }

        int min = isNew ? 9 : request.GroupInstanceId is null ? 0 : 7;
        return session.SendAsync(request, Group, session.Version(ApiKey.OffsetCommit, min));
    }

    public Task CommitInTransactionAsync(string id, ProducerId producer, short epoch, short version)
    {
        TxnOffsetCommitRequest request =
            new() { TransactionalId = id, GroupId = Group.Key, ProducerId = producer, ProducerEpoch = epoch };
        if (version >= 3)
            (request.MemberId, request.GenerationId, request.GroupInstanceId, _) = AnyClaim();
        foreach ((string name, TopicId topicId, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            (topic.Name, topic.TopicId) = (name, version >= 6 ? topicId : default);
            foreach (int index in partitions)
            {
                var entry = topic.Partitions.Add();
                entry.PartitionIndex = index;
                (entry.CommittedOffset, entry.CommittedLeaderEpoch, entry.CommittedMetadata) = AnyOffset();
            }
        }

        return session.SendAsync(request, Group, version);
    }

    public Task FetchAsync()
    {
        short version = session.Version(ApiKey.OffsetFetch);
        OffsetFetchRequest request = new() { RequireStable = version >= 7 && Dice.Chance(60) };
        var wanted = version >= 2 && Dice.Chance(40) ? null : topics.Some();
        if (version < 8)
        {
            (request.GroupId, request.Topics) = (Group.Key, wanted is null ? null : []);
            foreach ((string name, _, int[] partitions) in wanted ?? [])
            {
                request.Topics!.Add().Name = name;
                request.Topics[^1].PartitionIndexes.AddRange(partitions);
            }

            return session.SendAsync(request, Group, version);
        }

        var group = request.Groups.Add();
        (group.GroupId, group.Topics) = (Group.Key, wanted is null ? null : []);
        if (AnyClaim() is { IsNew: true } claim)
            (group.MemberId, group.MemberEpoch) = (claim.Id, claim.Epoch);
        foreach ((string name, TopicId id, int[] partitions) in wanted ?? [])
        {
            group.Topics!.Add(new() { Name = name, TopicId = id });
            group.Topics[^1].PartitionIndexes.AddRange(partitions);
        }

        return session.SendAsync(request, Group, version);
    }

    public async Task DeleteAsync()
    {
        OffsetDeleteRequest request = new() { GroupId = Group.Key };
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            request.Topics.Add().Name = name;
            foreach (int index in partitions)
                request.Topics[^1].Partitions.Add().PartitionIndex = index;
        }

        await session.SendAsync(request, Group);
        var group = await DescribeClassicAsync();
        session.Mark(
            group.GroupState.EndsWith("Rebalance", StringComparison.Ordinal)
                || group.Members.Any(each => each.GroupInstanceId is not null),
            "rebalancing or static");
    }

    public Task DeleteGroupAsync() => session.SendAsync(new DeleteGroupsRequest { GroupsNames = { Group.Key } }, Group);

    public async Task DescribeGroupAsync()
    {
        await session.SendAsync(
            new DescribeGroupsRequest { Groups = { Group.Key }, IncludeAuthorizedOperations = Dice.Chance(25) }, Group);
        session.Mark((await DescribeClassicAsync()).ErrorCode != ErrorCode.None, "not classic");
    }

    /// <summary>The latest version finds only classic groups.</summary>
    public async Task<DescribeGroupsResponse.DescribedGroup> DescribeClassicAsync() =>
        (await session.QueryAsync(new DescribeGroupsRequest { Groups = { Group.Key } }, Group)).Groups[0];

    public Task ListGroupsAsync()
    {
        ListGroupsRequest request = new();
        request.StatesFilter.AddRange(Dice.Chance(70) ? [] : Dice.Some("Stable", "empty", "Reconciling", "Asleep"));
        request.TypesFilter.AddRange(
            Dice.Chance(80) ? [] : Dice.Some("classic", "Consumer", "share", "streams", "other"));
        return session.SendAsync(request, Group);
    }

    public Task FindCoordinatorAsync()
    {
        short version = session.Version(ApiKey.FindCoordinator);
        FindCoordinatorRequest request = new() { KeyType = (sbyte)(version > 0 ? Dice.Between(0, 1) : 0) };
        string key = session.Prefix + (request.KeyType == 0 ? "g" : "t");
        if (version < 4)
            request.Key = key;
        else
            request.CoordinatorKeys.AddRange(Dice.Some(key, key, session.Prefix));
        return session.SendAsync(request, version: version);
    }

    private (long Offset, int Epoch, string? Metadata) AnyOffset() => (
        Dice.Mostly(Dice.Between(0, 9), -1, -5),
        Dice.Pick(-1, 0),
        Dice.Mostly("", null, "note"));

    /// <summary>Mostly a member's current identity, or that of an administrator if it has not joined.</summary>
    private (string Id, int Epoch, string? Instance, bool IsNew) AnyClaim()
    {
        Member member = Dice.Pick(members);
        return member.HasJoined
            ? (Dice.Mostly(member.Id, "stranger!"), Dice.Mostly(member.Epoch, member.Epoch + 1, member.Epoch - 1),
                member.InstanceId, !member.IsClassic)
            : Dice.Mostly<(string, int, string?, bool)>(("", -1, null, false), ("stranger!", 1, null, false));
    }
}
