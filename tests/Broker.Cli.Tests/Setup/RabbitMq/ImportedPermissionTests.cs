using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Testing;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.RabbitMq;

[Trait("Tier", "Default")]
public sealed class ImportedPermissionTests
{
    /// <summary>The names of other teams, which start like those of the imported user.</summary>
    private const string Others = """
        users: [{name: app, passwordEnv: X}]
        vhosts: [{name: shop}, {name: shop.eu}]
        topics: [{name: eu.log}, {name: shop.eu.log}]
        queues: [{name: eu.jobs}, {name: shop.eu.jobs}]
        exchanges: [{name: x, vhost: shop.eu}]
        declaredQueues: [{name: payments, vhost: shop.eu}]
        acls:
          - {principal: 'User:team', topic: eu.planned, operations: All}
          - {principal: 'User:team', group: shop.eu.plan, prefixed: true, operations: All}
        """;

    [Theory]
    [InlineData("/", "", ".*")]
    [InlineData("shop", "shop.", ".*")]
    [InlineData("/", "", "^(eu|shop|amq)")]
    [InlineData("shop", "shop.", "^(eu|amq)")]
    public async Task A_permission_covers_later_names_of_its_vhost_and_nothing_else(
        string host, string prefix, string pattern)
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.ApplyAsync(Others);
        Assert.DoesNotContain("note", await admin.ApplyAsync(Definitions(host, pattern)));
        await using BrokerClient app = BrokerClient.Create(
            cluster.ClientOptions with { Sasl = new() { Username = "app", Password = "secret-X" } });

        await app.Exchanges.DeclareAsync(new("eu:later", "fanout", host), token: Token);
        foreach (string name in (string[])["eu.later", "eu.log", "eu.planned"])
        {
            await app.Exchanges.DeclareQueueAsync(new(name, host), token: Token);
            await app.Exchanges.BindAsync(new("eu:later", name, VirtualHost: host), token: Token);
        }

        await app.Exchanges.DeclareQueueAsync(new("eu.reply", host, Durable: false, AutoDelete: true), token: Token);
        await app.Exchanges.PublishAsync(new("eu:later", "", VirtualHost: host), token: Token);
        await app.Queues.PurgeAsync($"{prefix}eu.later", token: Token);
        Assert.Matches(
            $@"^{prefix}eu\.later {prefix}eu\.log-\w+ {prefix}eu\.planned-\w+$", await app.TopicsAsync());
        TopologyDefinitions listed = await app.Exchanges.ListAsync(token: Token);
        Assert.Equal(Enumerable.Repeat(host, 4), listed.Queues.Select(each => each.VirtualHost));
        Assert.All(listed.Exchanges, each => Assert.Equal(host, each.VirtualHost));
        Assert.True(await app.Exchanges.DeleteQueueAsync("eu.later", host, force: true, Token));

        Func<Task>[] refused =
        [
            () => app.Exchanges.DeclareQueueAsync(new("new", "shop.eu"), token: Token),
            () => app.Exchanges.DeleteQueueAsync("payments", "shop.eu", token: Token),
            () => app.Exchanges.PublishAsync(new("x", "", VirtualHost: "shop.eu"), token: Token),
            () => app.Exchanges.PublishAsync(new("", "eu.jobs", VirtualHost: host), token: Token),
            () => app.Exchanges.DeleteQueueAsync("eu.jobs", host, token: Token),
            () => app.Exchanges.BindAsync(new("eu:later", $"{prefix}eu.log", "topic", "", host), token: Token),
            () => app.Queues.PurgeAsync("shop.eu.payments", token: Token),
        ];
        foreach (Func<Task> request in refused)
        {
            ErrorCode code = (await Assert.ThrowsAnyAsync<RequestException>(request)).Code;
            Assert.True(code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed, $"{code}");
        }
    }

    [Fact]
    public async Task An_import_names_the_wider_ACLs_of_an_earlier_one_and_grants_a_listed_native_queue()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.ApplyAsync(
            "queues: [{name: shop.jobs}]\n"
            + "acls: [{principal: 'User:app', topic: shop., prefixed: true, operations: Read}]");

        string plan = await admin.ApplyAsync(Definitions("shop", ".*", """{ "name": "jobs", "vhost": "shop" }"""));

        Assert.Contains("the ACLs of User:app on the prefix 'shop.' also cover Kafka topics", plan);
        Assert.Contains("Read on Group:Literal:shop.jobs", plan);
    }

    [Theory]
    [InlineData("amqp:queue/shop/a", "write amqp:queues/VHOST/NAME")]
    [InlineData("amqp:queues/shop/", "Only a prefixed ACL")]
    public async Task An_ACL_that_would_match_nothing_is_refused(string name, string error)
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);

        RequestException refusal = await Assert.ThrowsAnyAsync<RequestException>(
            () => admin.Acls.CreateAsync([new("User:a", AclOperation.Read, AclResourceType.Topic, name)], Token));

        Assert.Contains(error, refusal.Message);
    }

    private static string Definitions(string host, string pattern, string queues = "") => $$"""
        {
          "rabbit_version": "4.2.5", "queues": [{{queues}}],
          "permissions": [{ "user": "app", "vhost": "{{host}}", "configure": "{{pattern}}", "write": "{{pattern}}",
            "read": "{{pattern}}" }]
        }
        """;
}
