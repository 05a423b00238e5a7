using Broker.Client;
using Broker.Client.Health;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Health;
using Broker.Server.Security;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Health;

[Trait("Tier", "Default")]
public sealed class AffectedResourceTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_full_queue_is_named_and_refers_to_its_runbook()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Dictionary<string, string?> limit = new() { ["broker.backlog.max.records"] = "1" };
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1, Configs = limit }, Token);
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync(new ProducerRecord { Topic = "jobs" }, Token);

        HealthProblem full = Assert.Single(
            (await ClusterHealthCheck.RunAsync(client, Token)).Warnings, each => each.Condition == "queue_full");

        Assert.EndsWith(". Affected: partition jobs-0. See `broker runbook queue_full`", $"{full}");
        Assert.Equal([new("queue", "jobs", 0)], full.Resources);
    }

    [Fact]
    public async Task A_condition_lists_the_brokers_that_it_is_about()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Balancer.SetMaintenanceAsync(new(2), true, Token);

        HealthCondition? found = null;
        await Eventually.HoldsAsync(() => (found = cluster.Brokers
            .SelectMany(broker => broker.Node.Services!.Health.Current(broker.Node.Cluster!.Image))
            .FirstOrDefault(each => each.Kind == "maintenance")) is not null);

        Assert.Equal([new(Affected.Broker, "2", IsMentioned: true)], found!.Resources);
    }

    [Fact]
    public async Task No_route_gives_a_caller_a_name_that_it_may_not_describe()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 2 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("open", 1, Token);
        await cluster.CreateTopicAsync("secret", 1, Token);
        await admin.Users.SetPasswordAsync("monitor", "password", token: Token);
        AclBinding describe = new("User:monitor", AclOperation.Describe, AclResourceType.Cluster, "kafka-cluster");
        await admin.Acls.CreateAsync(
        [
            describe, describe with { Operation = AclOperation.DescribeConfigs },
            describe with { ResourceType = AclResourceType.Topic, ResourceName = "open" },
            describe with { ResourceType = AclResourceType.Group, ResourceName = "open" },
        ], Token);
        await using BrokerClient monitor = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "monitor", Password = "password" } });
        string[] types = [Affected.Topic, Affected.Queue, Affected.Group, Affected.TransactionalId, Affected.Subject];
        foreach (TestBroker broker in cluster.Brokers)
        {
            await Eventually.HoldsAsync(() => broker.Node.Cluster!.Image.Access.Acls.Contains(describe));
            broker.Node.Services!.Health.Add(
                "test", Severity.Failure, () => "No leader for open-0, secret-0, 'secret' and deleted-secret-1.",
                (image, message) =>
                [
                    .. Affected.MentionedTopics(image, message), new(Affected.Group, "open"), new("new-type", "secret"),
                    .. types.Select(type => new Affected(type, "secret", Note: "a secret note")),
                ]);
        }

        HealthProblem[] all = await FindAsync(admin);
        HealthProblem[] filtered = await FindAsync(monitor);
        string[] texts =
        [
            .. filtered.Select(each => each.Cause),
            string.Concat(await ClusterHealthCheck.FindStopBlockersAsync(monitor, [new(1)], Token)),
            (await ClusterHealthCheck.DescribeDiagnosticsAsync(monitor, new(new(1), cluster[1].Address, null), Token))
                .Conditions,
        ];

        Assert.Equal([2, 2], [all.Length, filtered.Length]);
        Assert.All(all, each => Assert.Superset(
            types.Select(type => new AffectedResource(type, "secret")).ToHashSet(), each.Resources.ToHashSet()));
        Assert.All(all, each => Assert.Contains("deleted-secret-1", each.Cause));
        Assert.DoesNotContain(all.SelectMany(each => each.Resources), each => each.Name == "deleted-secret");
        Assert.All(filtered, each => Assert.Equal([new("topic", "open", 0), new("group", "open")], each.Resources));
        Assert.DoesNotContain(texts, text => text.Contains("secret"));
        Assert.Equal(4, texts.Count(text => text.Contains("Affected: group 'open', 6 that you may not describe")));

        static async Task<HealthProblem[]> FindAsync(BrokerClient client) =>
            [.. (await ClusterHealthCheck.RunAsync(client, Token)).Failures.Where(each => each.Condition == "test")];
    }

    [Fact]
    public void The_first_visible_resources_are_named_and_the_rest_counted()
    {
        HealthConditions health = new();
        health.Add("test", Severity.Warning, () => "Stuck.", (_, _) =>
            Enumerable.Range(0, 500).Select(number => new Affected(Affected.Group, $"g\n{number}")));
        HealthCondition condition = Assert.Single(health.Current(ClusterImage.Empty));

        (string text, AffectedResource[] named) = condition.For(group => group.Name != "g\n0");

        Assert.Equal(100, condition.Resources!.Count);
        Assert.Equal(Enumerable.Range(1, 10).Select(number => $"g\n{number}"), named.Select(each => each.Name));
        Assert.StartsWith("Stuck. Affected: group 'g?1', group 'g?2', ", text);
        Assert.EndsWith("group 'g?10', 1 that you may not describe, 489 more", text);
    }
}
