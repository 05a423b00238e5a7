using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

public sealed class AdministrationTests(SharedCluster shared) : ClusterTest(shared)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_open_transaction_is_found_and_aborted(bool byFencing)
    {
        await FillAsync(1, 2);
        await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = Topic });
        await using var transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(Topic, null, 99, Token);

        TransactionDescription open = await Client.Transactions.DescribeAsync(Topic, Token);
        ProducerDescription writer = Assert.Single(
            await Client.Transactions.DescribeProducersAsync(First, Token), each => each.TransactionStart is not null);
        Assert.Contains(new(Topic, "Ongoing", writer.Id), await Client.Transactions.ListAsync(Token));
        Assert.Equal((writer.Id, First), (open.ProducerId, Assert.Single(open.Partitions)));
        Assert.Equal(new Offset(2), writer.TransactionStart);
        Assert.Equal((2, 3), (await EndAsync(Isolation.ReadCommitted), await EndAsync(Isolation.ReadUncommitted)));

        await (byFencing
            ? Client.Transactions.FenceAsync(Topic, Token)
            : Client.Transactions.ForceAbortAsync(writer, Token));

        Assert.Equal(Numbers(0, 2), await ValuesAsync(Topic));
    }

    [Fact]
    public async Task Offsets_can_be_deleted_once_a_stopped_static_member_is_removed()
    {
        await FillAsync(1, 3);
        await using (var consumer = Client.CreateConsumer<string, int>(InGroup with { GroupInstanceId = "a" }))
        {
            consumer.Subscribe(Topic);
            await TakeAsync(consumer, 3);
            await consumer.CommitAsync(Token);
        }

        ConsumerGroupMember member =
            Assert.Single((await Client.Groups.DescribeConsumerGroupAsync(Topic, Token)).Members);
        Assert.Equal((Topic, First), (Assert.Single(member.Topics), Assert.Single(member.TargetAssignment)));
        await FailsAsync(ErrorCode.GroupSubscribedToTopic, Client.Groups.DeleteOffsetsAsync(Topic, [First], Token));
        Assert.Equal(new Offset(3), (await Client.Groups.ListOffsetsAsync(Topic, Token))[First]);

        await Client.Groups.RemoveMemberAsync(Topic, member.Member, Token);
        await Client.Groups.DeleteOffsetsAsync(Topic, [First], Token);

        Assert.Empty(await Client.Groups.ListOffsetsAsync(Topic, Token));
    }

    [Fact]
    public async Task Replacing_configs_resets_the_others()
    {
        Dictionary<string, string?> before = new() { ["cleanup.policy"] = "compact" };
        Dictionary<string, string?> after = new() { ["retention.ms"] = "123456" };
        await Client.Admin.CreateTopicAsync(Topic, new() { Configs = before }, Token);

        await Client.Configs.ReplaceAsync(ConfigResourceType.Topic, Topic, after, Token);

        IReadOnlyList<ConfigEntry> all = await Client.Configs.DescribeAsync(ConfigResourceType.Topic, Topic, Token);
        Assert.Contains(all, each => each is { Name: "cleanup.policy", Value: "delete", IsDefault: true });
        Assert.Contains(all, each => each is { Name: "retention.ms", Value: "123456", IsDefault: false });
        Assert.Contains(Topic, await Client.Configs.ListResourcesAsync(ConfigResourceType.Topic, Token));
    }

    [Fact]
    public async Task Group_configs_are_altered_and_each_broker_describes_itself()
    {
        Dictionary<string, string?> configs = new() { ["consumer.session.timeout.ms"] = "50000" };
        await Client.Configs.AlterAsync(ConfigResourceType.Group, Topic, configs, Token);

        Assert.Contains(
            await Client.Configs.DescribeAsync(ConfigResourceType.Group, Topic, Token), each => each.Value == "50000");
        foreach (string id in (string[])["1", "2", "3"])
        {
            IReadOnlyList<ConfigEntry> all = await Client.Configs.DescribeAsync(ConfigResourceType.Broker, id, Token);
            Assert.Equal($"rack-{id}", all.Single(each => each.Name == "broker.rack").Value);
        }
    }

    [Fact]
    public async Task An_election_moves_leadership_to_the_first_replica()
    {
        await FillAsync(1, 1);
        PartitionDescription before = await Client.Admin.DescribePartitionAsync(First, Token);
        BrokerId[] replicas = [.. before.Replicas.OrderBy(replica => replica == before.Leader)];
        await Client.Admin.ReassignAsync(Topic, 0, replicas, Token);
        while ((await Client.Admin.ListReassignmentsAsync(Token)).Any(move => move.Topic == Topic))
            await Task.Delay(10, Token);

        // The write needed only a majority, and the leader does not transfer to a replica that is still starting.
        BrokerDescription leader =
            (await Client.Admin.DescribeClusterAsync(Token)).Brokers.Single(broker => broker.Id == before.Leader);
        while (!(await Client.Replicas.DescribeAsync(leader, [First], Token))[First].Followers
            .All(follower => follower.EndOffset == 1))
        {
            await Task.Delay(10, Token);
        }

        await Client.Partitions.ElectPreferredLeadersAsync([First], Token);

        while ((await Client.Admin.DescribePartitionAsync(First, Token)).Leader != replicas[0])
            await Task.Delay(10, Token);
        Assert.Empty(await Client.Partitions.ElectPreferredLeadersAsync([First], Token));
    }

    [Fact]
    public async Task Unknown_resources_are_reported()
    {
        const ErrorCode unknown = ErrorCode.UnknownTopicOrPartition;
        await FailsAsync(unknown, Client.Transactions.DescribeProducersAsync(First, Token));
        await FailsAsync(unknown, Client.Partitions.ElectPreferredLeadersAsync([First], Token));
        await FailsAsync(ErrorCode.TransactionalIdNotFound, Client.Transactions.DescribeAsync(Topic, Token));
        await FailsAsync(ErrorCode.GroupIdNotFound, Client.Groups.DescribeConsumerGroupAsync(Topic, Token));
        await FailsAsync(ErrorCode.BrokerIdNotRegistered, Client.Admin.UnregisterBrokerAsync(new(99), Token));
    }

    private async Task<long> EndAsync(Isolation isolation) =>
        (await Client.Partitions.ListOffsetsAsync([First], StartPosition.Latest, isolation, Token))[First].Value;

    private static async Task FailsAsync(ErrorCode expected, Task call) =>
        Assert.Equal(expected, (await Assert.ThrowsAsync<RequestException>(() => call)).Code);
}
