using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

public sealed class ShareGroupWireTests(WireCluster cluster) : IClassFixture<WireCluster>
{
    [Fact]
    public async Task Offsets_are_reset_described_and_deleted_only_while_the_group_is_empty()
    {
        const string Name = "offsets";
        using KafkaClient leader = await cluster.CreateAsync(Name);
        using KafkaClient client = await CoordinatorAsync();
        for (int i = 0; i < 3; i++)
            await leader.AskAsync(WireCluster.Produce(Name, new ProducerId(-1), -1, -1), 9);
        var deleteGroup = new DeleteGroupsRequest { GroupsNames = { Name } };
        var delete = new DeleteShareGroupOffsetsRequest { GroupId = Name, Topics = { new() { TopicName = Name } } };
        var alter = new AlterShareGroupOffsetsRequest { GroupId = Name };
        alter.Topics.Add(
            new() { TopicName = Name, Partitions = { new() { StartOffset = 1 }, new() { PartitionIndex = -1 } } });

        Assert.Equal(ErrorCode.GroupIdNotFound, (await client.AskAsync(delete, 0)).ErrorCode);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownTopicOrPartition],
            (await client.AskAsync(alter, 0)).Responses[0].Partitions.Select(partition => partition.ErrorCode));
        await client.AskAsync(Heartbeat(Name, 0), 1);
        Assert.Equal(ErrorCode.NonEmptyGroup, (await client.AskAsync(alter, 0)).ErrorCode);
        Assert.Equal(ErrorCode.NonEmptyGroup, (await client.AskAsync(delete, 0)).ErrorCode);
        Assert.Equal(ErrorCode.NonEmptyGroup, (await client.AskAsync(deleteGroup, 2)).Results[0].ErrorCode);
        Assert.Equal((1, 2, 0), await ProgressAsync(client, Name));

        Assert.Equal(-1, (await client.AskAsync(Heartbeat(Name, -1), 1)).MemberEpoch);
        Assert.Equal(ErrorCode.None, (await client.AskAsync(delete, 0)).Responses[0].ErrorCode);
        Assert.Equal((-1, -1, -1), await ProgressAsync(client, Name));

        await client.AskAsync(alter, 0);
        Assert.Equal((1, 2, 0), await ProgressAsync(client, Name));
        Assert.Equal(ErrorCode.None, (await client.AskAsync(deleteGroup, 2)).Results[0].ErrorCode);
        Assert.Equal((-1, -1, -1), await ProgressAsync(client, Name));
        Assert.Equal(ErrorCode.GroupIdNotFound, (await client.AskAsync(deleteGroup, 2)).Results[0].ErrorCode);
    }

    [Fact]
    public async Task A_member_keeps_its_epoch_and_assignment_when_the_coordinator_is_killed()
    {
        await using var own = new WireCluster();
        await own.InitializeAsync();
        using KafkaClient leader = await own.CreateAsync("jobs", 2);
        using KafkaClient first = await own.CoordinatorAsync(ofTransactions: false);
        ShareGroupHeartbeatResponse joined = await WireCluster.UntilAsync(
            () => first.AskAsync(Heartbeat("jobs", 0), 1), response => response.ErrorCode == ErrorCode.None);

        await (await own.Nodes.UntilLedAsync("__consumer_offsets")).KillAsync();
        ShareGroupHeartbeatRequest heartbeat = Heartbeat("jobs", joined.MemberEpoch);
        ShareGroupHeartbeatResponse resumed = await WireCluster.UntilAsync(
            () => SendAsync(heartbeat),
            response => response.ErrorCode is not (ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress));

        Assert.Equal((ErrorCode.None, joined.MemberEpoch), (resumed.ErrorCode, resumed.MemberEpoch));
        Assert.Null(resumed.Assignment);
        ShareGroupDescribeResponse found = await SendAsync(new ShareGroupDescribeRequest { GroupIds = { "jobs" } });
        Assert.Equal([0, 1], Assert.Single(found.Groups[0].Members).Assignment.TopicPartitions[0].Partitions);

        async Task<T> SendAsync<T>(IRequestFor<T> request)
            where T : class, IResponse, new()
        {
            NodeUnderTest coordinator = await own.Nodes.UntilLedAsync("__consumer_offsets");
            using KafkaClient client = await KafkaClient.ConnectAsync(coordinator.Address);
            return await client.AskAsync(request, 1);
        }
    }

    [Fact]
    public async Task A_share_group_is_listed_by_type_and_rejects_classic_members()
    {
        using KafkaClient client = await CoordinatorAsync();
        await client.AskAsync(Heartbeat("typed", 0), 1);
        var join = new JoinGroupRequest { GroupId = "typed", SessionTimeoutMs = 10_000, ProtocolType = "consumer" };
        join.Protocols.Add().Name = "range";

        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (await client.AskAsync(join, 5)).ErrorCode);
        Assert.Contains(
            (await client.AskAsync(new ListGroupsRequest { TypesFilter = { "Share" } }, 5)).Groups,
            group => group is { GroupId: "typed", ProtocolType: "share", GroupState: "Stable" });
    }

    [Theory]
    [InlineData("", "m", 1)]
    [InlineData("g", " ", 1)]
    [InlineData("g", "a member id of more than 36 characters", 1)]
    [InlineData("g", "m", -2)]
    [InlineData("g", "m", 0)]
    public async Task A_malformed_heartbeat_is_explained(string group, string member, int epoch)
    {
        using KafkaClient client = await CoordinatorAsync();
        ShareGroupHeartbeatResponse response = await client.AskAsync(
            new ShareGroupHeartbeatRequest { GroupId = group, MemberId = member, MemberEpoch = epoch }, 1);

        Assert.Equal(ErrorCode.InvalidRequest, response.ErrorCode);
        Assert.NotNull(response.ErrorMessage);
    }

    private static ShareGroupHeartbeatRequest Heartbeat(string name, int epoch) =>
        new() { GroupId = name, MemberId = "m", MemberEpoch = epoch, SubscribedTopicNames = epoch > 0 ? null : [name] };

    private static async Task<(long Start, long Lag, long InFlight)> ProgressAsync(KafkaClient client, string name)
    {
        var request = new DescribeShareGroupOffsetsRequest();
        request.Groups.Add(new() { GroupId = name, Topics = [new() { TopicName = name, Partitions = { 0 } }] });
        DescribeShareGroupOffsetsResponse.ResponsePartition found =
            (await client.AskAsync(request, 1)).Groups[0].Topics[0].Partitions[0];
        Assert.Equal(ErrorCode.None, found.ErrorCode);
        return (found.StartOffset, found.Lag, found.InFlight);
    }

    private Task<KafkaClient> CoordinatorAsync() => cluster.CoordinatorAsync(ofTransactions: false);
}
