using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Handlers.Transactions;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>What Kafka's consumers and group tools rely on.</summary>
public sealed class GroupWireTests : IDisposable
{
    private const string Group = "tellers";
    private const string Topic = "accounts";

    private readonly TransactionHandlerBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public async Task Offsets_are_committed_by_name_or_id_and_fetched_by_id(short version)
    {
        TopicId id = await TopicIdAsync();
        var unknown = TopicId.New(new Random(1));
        var commit = new OffsetCommitRequest { GroupId = Group };
        commit.Topics.Add(new() { Name = Topic, TopicId = id, Partitions = { new() { CommittedOffset = 7 } } });
        commit.Topics.Add(new() { Name = "missing", TopicId = unknown, Partitions = { new() } });
        OffsetCommitResponse committed = await _bench.AskAsync(commit, version);
        Assert.Equal(
            [ErrorCode.None, version == 1 ? ErrorCode.UnknownTopicOrPartition : ErrorCode.UnknownTopicId],
            committed.Topics.Select(topic => topic.Partitions[0].ErrorCode));
        Assert.Equal(version == 1 ? TopicId.Empty : id, committed.Topics[0].TopicId);

        var fetch = new OffsetFetchRequest { Groups = { new() { GroupId = Group, Topics = null } } };
        Assert.Equal([(id, 7L, ErrorCode.None)], await FetchAsync());
        fetch.Groups[0].Topics =
            [new() { TopicId = unknown, PartitionIndexes = { 0 } }, new() { TopicId = id, PartitionIndexes = { 0 } }];
        Assert.Equal([(unknown, -1L, ErrorCode.UnknownTopicId), (id, 7L, ErrorCode.None)], await FetchAsync());

        async Task<IEnumerable<(TopicId, long, ErrorCode)>> FetchAsync() =>
            (await _bench.AskAsync(fetch, 10)).Groups[0].Topics.Select(
                topic => (topic.TopicId, topic.Partitions[0].CommittedOffset, topic.Partitions[0].ErrorCode));
    }

    [Fact]
    public async Task A_transaction_commits_offsets_to_a_consumer_group_without_a_member_id()
    {
        await JoinAsync("a");
        (ProducerId producer, _) = await _bench.InitAsync();
        Assert.Equal(ErrorCode.None, await CommitAsync(producer, "", -1, 0));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync(producer, "stranger", -1, 0));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync("", -1, 0));
    }

    [Fact]
    public async Task TxnOffsetCommit_6_has_topic_ids_and_the_errors_of_the_consumer_protocol()
    {
        (ProducerId producer, _) = await _bench.InitAsync();
        (TopicId id, TopicId deleted) = (await TopicIdAsync(), TopicId.New(new Random(1)));
        Assert.Equal(ErrorCode.GroupIdNotFound, await CommitByIdAsync(id, 1));
        Assert.Equal(ErrorCode.IllegalGeneration, await CommitAsync(producer, "a", 1, 0));
        int epoch = (await JoinAsync("a")).MemberEpoch;

        Assert.Equal(ErrorCode.UnknownTopicId, await CommitByIdAsync(deleted, epoch));
        Assert.Equal(ErrorCode.UnknownTopicId, await CommitByIdAsync(TopicId.Empty, epoch));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitByIdAsync(id, epoch + 1));
        Assert.Equal(ErrorCode.None, await CommitByIdAsync(id, epoch));

        async Task<ErrorCode> CommitByIdAsync(TopicId topic, int memberEpoch)
        {
            var request = new TxnOffsetCommitRequest { GroupId = Group, MemberId = "a", GenerationId = memberEpoch };
            (request.TransactionalId, request.ProducerId) = (TransactionHandlerBench.Id, producer);
            request.Topics.Add(new() { Name = Topic, TopicId = topic, Partitions = { new() } });
            var result = Assert.Single((await _bench.AskAsync(request, 6)).Topics);
            Assert.Equal(topic, result.TopicId);
            return result.Partitions[0].ErrorCode;
        }
    }

    [Fact]
    public async Task DeleteGroups_3_has_a_message()
    {
        await JoinAsync("a");
        DeleteGroupsResponse response = await _bench.AskAsync(new DeleteGroupsRequest { GroupsNames = { Group } }, 3);
        Assert.Equal("The group has members.", response.Results[0].ErrorMessage);
    }

    [Fact]
    public async Task A_repeated_join_does_not_let_an_older_epoch_commit()
    {
        await JoinAsync("b");
        await HeartbeatAsync("b", -1);
        int epoch = (await JoinAsync("a")).MemberEpoch;
        Assert.Equal(epoch, (await JoinAsync("a")).MemberEpoch);

        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("a", epoch - 1, 0));
        Assert.Equal(ErrorCode.None, await CommitAsync("a", epoch, 0));
    }

    [Fact]
    public async Task An_older_epoch_commits_only_partitions_owned_ever_since()
    {
        (ProducerId producer, _) = await _bench.InitAsync();
        int first = (await JoinAsync("a")).MemberEpoch;
        await JoinAsync("b");
        int kept = Assert.Single((await HeartbeatAsync("a", first, 0, 1)).Assignment!.TopicPartitions[0].Partitions);
        int second = (await HeartbeatAsync("a", first, kept)).MemberEpoch;
        Assert.True(second > first);
        await AssertFirstEpochAsync();

        // The other partition comes back, but may have had another owner meanwhile.
        await HeartbeatAsync("b", -1);
        int third = (await HeartbeatAsync("a", second, kept)).MemberEpoch;
        await AssertFirstEpochAsync();
        Assert.Equal(ErrorCode.None, await CommitAsync("a", third, 1 - kept));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("a", third + 1, kept));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("a", first - 1, kept));

        async Task AssertFirstEpochAsync()
        {
            Assert.Equal(ErrorCode.None, await CommitAsync("a", first, kept));
            Assert.Equal(ErrorCode.None, await CommitAsync(producer, "a", first, kept));
            Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync("a", first, 1 - kept));
            Assert.Equal(ErrorCode.IllegalGeneration, await CommitAsync(producer, "a", first, 1 - kept));
        }
    }

    [Theory]
    [InlineData("", "instance-a", ErrorCode.None)]
    [InlineData("a", null, ErrorCode.None)]
    [InlineData("b", "instance-a", ErrorCode.FencedInstanceId)]
    [InlineData("a", "instance-b", ErrorCode.UnknownMemberId)]
    public async Task LeaveGroup_removes_a_member_of_a_consumer_group(string member, string? instance, ErrorCode code)
    {
        await JoinAsync("a");
        var leave = new LeaveGroupRequest { GroupId = Group };
        leave.Members.Add(new() { MemberId = member, GroupInstanceId = instance });
        Assert.Equal(code, (await _bench.AskAsync(leave, 5)).Members[0].ErrorCode);
        ConsumerGroupDescribeResponse described =
            await _bench.AskAsync(new ConsumerGroupDescribeRequest { GroupIds = { Group } }, 1);
        Assert.Equal(code == ErrorCode.None ? 0 : 1, described.Groups[0].Members.Count);
    }

    [Theory]
    [InlineData(5, ErrorCode.None)]
    [InlineData(6, ErrorCode.GroupIdNotFound)]
    public async Task DescribeGroups_6_finds_only_classic_groups(short version, ErrorCode code)
    {
        await JoinAsync("a");
        DescribeGroupsResponse response =
            await _bench.AskAsync(new DescribeGroupsRequest { Groups = { "missing", Group } }, version);
        Assert.Equal([code, code], response.Groups.Select(group => group.ErrorCode));
    }

    [Fact]
    public async Task A_group_is_listed_described_and_deleted_as_by_Kafka()
    {
        await CommitAsync("", -1, 0);
        Assert.Single((await _bench.AskAsync(new ListGroupsRequest { StatesFilter = { " EMPTY " } }, 5)).Groups);
        var describe = new DescribeGroupsRequest { Groups = { Group }, IncludeAuthorizedOperations = true };
        Assert.Equal(0b1101_0100_1000, (await _bench.AskAsync(describe, 6)).Groups[0].AuthorizedOperations);
        var delete = new DeleteGroupsRequest { GroupsNames = { Group, Group } };
        Assert.Equal(ErrorCode.None, Assert.Single((await _bench.AskAsync(delete, 2)).Results).ErrorCode);
    }

    private async Task<TopicId> TopicIdAsync() =>
        (await _bench.AskAsync(new MetadataRequest { Topics = [new() { Name = Topic }] }, 13)).Topics[0].TopicId;

    private Task<ConsumerGroupHeartbeatResponse> JoinAsync(string member) => HeartbeatAsync(member, 0);

    private async Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(string member, int epoch, params int[] owned)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = member,
            MemberEpoch = epoch,
            InstanceId = $"instance-{member}",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = [Topic],
            TopicPartitions = [],
        };
        foreach (int partition in owned)
            request.TopicPartitions.Add(new() { TopicId = await TopicIdAsync(), Partitions = { partition } });
        ConsumerGroupHeartbeatResponse response = await _bench.AskAsync(request, 1);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response;
    }

    private async Task<ErrorCode> CommitAsync(string member, int epoch, int partition)
    {
        var request = new OffsetCommitRequest { GroupId = Group, MemberId = member, GenerationId = epoch };
        request.Topics.Add(new() { Name = Topic, Partitions = { new() { PartitionIndex = partition } } });
        return (await _bench.AskAsync(request, 9)).Topics[0].Partitions[0].ErrorCode;
    }

    private async Task<ErrorCode> CommitAsync(ProducerId producer, string member, int epoch, int partition)
    {
        var request = new TxnOffsetCommitRequest { GroupId = Group, MemberId = member, GenerationId = epoch };
        (request.TransactionalId, request.ProducerId) = (TransactionHandlerBench.Id, producer);
        request.Topics.Add(new() { Name = Topic, Partitions = { new() { PartitionIndex = partition } } });
        return (await _bench.AskAsync(request, 5)).Topics[0].Partitions[0].ErrorCode;
    }
}
