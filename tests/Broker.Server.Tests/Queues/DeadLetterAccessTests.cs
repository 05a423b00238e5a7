using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Health;
using Broker.Client.Queues;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Server.Queues.State;
using Broker.Testing;
using Xunit;
using Configs = System.Collections.Generic.Dictionary<string, string?>;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class DeadLetterAccessTests
{
    [Theory]
    [InlineData("amqp.orders")]
    [InlineData("amqp.app-failing-3fae3f0ab1503cb5")]
    public void A_subscriber_cannot_choose_the_topic_that_the_broker_writes_for_it(string group) =>
        Assert.False(DeadLetterTopics.IsImplicit(group, $"{group}.dlq"));

    [Fact(Timeout = 90_000)]
    public async Task A_subscriptions_dead_letters_wait_while_the_budget_refuses_their_topic()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(1, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue source = await TestQueue.CreateAsync(cluster, "amqp.events");
        await source.ProduceAsync(1);
        using ShareWorker worker = await source.JoinAsync();
        await worker.ReceiveAsync(1);
        await SetBudgetAsync("1");

        await worker.AcknowledgeAsync(0, 0, AcknowledgeType.Reject);
        while ((await ProgressAsync()).DeadLetterError is null)
            await Task.Delay(20, token);

        Assert.Contains("budget", (await ProgressAsync()).DeadLetterError);
        await SetBudgetAsync(null);
        while ((await client.Queues.DescribeUsageAsync(source.Name, token))?.DeadLetters != 1)
            await Task.Delay(20, token);

        async Task<QueueProgress> ProgressAsync() => (await client.Queues.ListOffsetsAsync(source.Name, token))[0];

        Task SetBudgetAsync(string? bytes) => client.Configs.AlterAsync(
            ConfigResourceType.Broker, "", new Configs { ["budget.metadata.bytes"] = bytes }, token);
    }

    [Fact(Timeout = 180_000)]
    public async Task When_a_creator_leaves_only_a_shared_dead_letter_topic_needs_a_new_owner()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, token);
        await using BrokerClient admin = await cluster.ConnectAsync(token);
        await admin.Users.SetPasswordAsync("alice", "secret", token: token);
        AclBinding topics = new("User:alice", AclOperation.All, AclResourceType.Topic, "*");
        await admin.Acls.CreateAsync([topics, topics with { ResourceType = AclResourceType.Group }], token);
        await using BrokerClient alice = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "alice", Password = "secret" } });
        Configs shared = new() { [ShareConfigTable.DeadLetterTopic] = "dead" };
        await alice.Queues.CreateAsync("own", token: token);
        await alice.Queues.CreateAsync("other", new() { Configs = shared }, token);
        Assert.False(Assert.Single(await admin.Acls.ListDependenciesAsync("User:alice", token)).IsDenied);

        await admin.Acls.DeleteAsync([new() { Principal = "User:alice" }], token);
        await using Producer producer = admin.CreateProducer();
        foreach (string queue in (string[])["own", "other"])
        {
            await producer.SendAsync(new ProducerRecord { Topic = queue }, token);
            await using var worker = admin.CreateQueueConsumer(new() { GroupId = queue });
            worker.Subscribe(queue);
            await (await worker.ReceiveAsync(1, TimeSpan.FromMinutes(1), token))[0].RejectAsync(token);
        }

        await UntilWrittenAsync("own");
        Assert.True(await admin.Acls.ListDependenciesAsync(token: token) is [{ Group: "other", IsDenied: true }]);
        Assert.Contains($"configure other -c {ShareConfigTable.DeadLetterTopic}=dead", await RemedyAsync());
        await admin.Queues.ConfigureAsync("other", shared, token);
        await UntilWrittenAsync("other");
        Assert.Null(await RemedyAsync());

        async Task<string?> RemedyAsync() => (await ClusterHealthCheck.RunAsync(admin, token)).Warnings
            .SingleOrDefault(each => each.Condition == "dead_letters_denied")?.Remedy;

        async Task UntilWrittenAsync(string queue)
        {
            while ((await admin.Queues.DescribeUsageAsync(queue, token))?.DeadLetters is null or 0)
                await Task.Delay(20, token);
        }
    }

    [Fact(Timeout = 90_000)]
    public async Task Dead_letters_wait_until_the_user_who_configured_them_may_read_the_source()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var options = new TestClusterOptions
        {
            Brokers = 1,
            Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:admin" },
        };
        await using TestCluster cluster = await TestCluster.StartSecureAsync(options, token);
        await cluster.CreateTopicAsync("jobs", 1, token);
        await cluster.CreateTopicAsync("dead", 1, token);
        await using BrokerClient admin = await cluster.ConnectAsync(token);
        await admin.Users.SetPasswordAsync("alice", "secret", token: token);
        await GrantAsync(AclOperation.AlterConfigs, AclResourceType.Group, "workers");
        await GrantAsync(AclOperation.Write, AclResourceType.Topic, "dead");
        await using BrokerClient alice = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "alice", Password = "secret" } });
        await ConfigureAsync("errors.deadletterqueue.topic.name", "dead");
        await ConfigureAsync("share.auto.offset.reset", "earliest");
        await Assert.ThrowsAnyAsync<RequestException>(() => ConfigureAsync("errors.deadletterqueue.owner", ",admin"));

        // A queue changes the defaults of its group.
        await GrantAsync(AclOperation.All, AclResourceType.Topic, "mine");
        Configs queue = new() { ["broker.queue"] = " TRUE" };
        await Assert.ThrowsAnyAsync<RequestException>(
            () => alice.Admin.CreateTopicAsync("mine", new() { Configs = queue }, token));
        await alice.Admin.CreateTopicAsync("mine", new(), token);
        await Assert.ThrowsAnyAsync<RequestException>(
            () => alice.Admin.AlterTopicConfigsAsync("mine", queue, [], token));

        await using Producer producer = admin.CreateProducer();
        await producer.SendAsync(new ProducerRecord { Topic = "jobs" }, token);
        await using var worker = admin.CreateQueueConsumer(new() { GroupId = "workers" });
        worker.Subscribe("jobs", "dead");
        await (await worker.ReceiveAsync(1, TimeSpan.FromMinutes(1), token))[0].RejectAsync(token);
        while (!(await admin.Queues.ListOffsetsAsync("workers", token)).Any(
            progress => progress.DeadLetterError?.StartsWith("User:alice", StringComparison.Ordinal) == true))
        {
            await Task.Delay(20, token);
        }

        var dependency = Assert.Single(await admin.Acls.ListDependenciesAsync(token: token));
        Assert.EndsWith("User:alice, who lacks Read on Topic:jobs", dependency.Description);
        await GrantAsync(AclOperation.Read, AclResourceType.Topic, "jobs");
        var letter = (await worker.ReceiveAsync(1, TimeSpan.FromMinutes(1), token))[0];
        Assert.Equal("dead", letter.Partition.Topic);

        // A record of the dead-letter topic is not copied into it again, so the backlog ends.
        await letter.RejectAsync(token);
        while ((await admin.Queues.ListOffsetsAsync("workers", token)).Any(progress => progress.Backlog != 0))
            await Task.Delay(20, token);

        Task GrantAsync(AclOperation operation, AclResourceType type, string name) =>
            admin.Acls.CreateAsync([new("User:alice", operation, type, name)], token);

        Task ConfigureAsync(string name, string value) =>
            alice.Queues.ConfigureAsync("workers", new Configs { [name] = value }, token);
    }
}
