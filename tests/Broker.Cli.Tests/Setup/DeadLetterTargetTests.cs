using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Testing;
using Broker.Workflows.Setup;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup;

/// <summary>Plans, dry runs and protections that concern the targets of dead letters and delayed messages.</summary>
[Trait("Tier", "Default")]
public sealed class DeadLetterTargetTests : IAsyncLifetime
{
    private const string Target = "errors.deadletterqueue.topic.name";

    private TestCluster _cluster = null!;
    private BrokerClient _admin = null!;
    private BrokerClient _shop = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        _admin = await _cluster.ConnectAsync(Token);
        await _admin.ApplyAsync("""
            users: [{name: shop, passwordEnv: A}]
            acls: [{principal: 'User:shop', topic: shop., group: shop., prefixed: true, operations: All}]
            """);
        _shop = BrokerClient.Create(
            _cluster.ClientOptions with { Sasl = new() { Username = "shop", Password = "secret-A" } });
    }

    public async ValueTask DisposeAsync()
    {
        await _shop.DisposeAsync();
        await _admin.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_team_prunes_no_dead_letter_topic_that_an_administrator_would_keep()
    {
        await _admin.ApplyAsync("""
            topics: [{name: shop.failed}, {name: shop.shared}, {name: shop.unused}]
            queues: [{name: pay.jobs, deadLetterTopic: shop.shared}]
            groups: [{name: shop.workers, configs: {errors.deadletterqueue.topic.name: shop.failed}}]
            """);

        foreach (BrokerClient client in (BrokerClient[])[_admin, _shop])
        {
            SetupPlan plan = await client.PlanAsync("topics: []", Pruning with { Scope = new(["shop."], []) });
            Assert.Equal(["shop.unused"], plan.Changes.Select(each => each.Name));
        }
    }

    [Theory]
    [InlineData("topics: [{name: new, configs: {retention.ms: 1s}}]\nqueues: [QUEUE]", true)]
    [InlineData("topics: [{name: new}]\nqueues: [QUEUE]", true)]
    [InlineData("topics: [{name: new, configs: {retention.ms: -1}}]\nqueues: [QUEUE]", false)]
    [InlineData("queues: [QUEUE]", false)]
    [InlineData("queues: [QUEUE, {name: new, ttl: 1h}]", false)]
    [InlineData(
        "queues: [QUEUE, {name: new, ttl: 1h, configs: {errors.deadletterqueue.copy.record.enable: false}}]", true)]
    [InlineData("queues: [QUEUE, {name: new, ttl: 1h, deadLetterTopic: jobs}]", false)]
    [InlineData("topics: [{name: end}]\nqueues: [QUEUE, {name: new, ttl: 1h, deadLetterTopic: end}]", true)]
    [InlineData("queues: [QUEUE, {name: new, ttl: 1h, deadLetterTopic: end}, {name: end, ttl: 1h}]", false)]
    public async Task A_plan_compares_a_dead_letter_topic_that_it_creates(string file, bool discards)
    {
        await _admin.ApplyAsync("queues: [{name: jobs}]");

        SetupPlan plan = await _admin.PlanAsync(file.Replace("QUEUE", "{name: jobs, deadLetterTopic: new}"));

        Assert.True(plan.Text().Contains("dead letters go to 'new'") == discards, plan.Text());
    }

    [Theory]
    [InlineData("fanout", "end", false)]
    [InlineData("fanout", "new", true)]
    [InlineData("direct", "end", true)]
    public async Task A_delay_queue_discards_unless_its_exchange_routes_every_key_to_another_queue(
        string type, string bound, bool discards)
    {
        await _admin.ApplyAsync($$$"""
            queues: [{name: jobs}]
            exchanges: [{name: x, type: {{{type}}}}]
            declaredQueues: [{name: end}, {name: new, arguments: {x-message-ttl: 1000, x-dead-letter-exchange: x}}]
            bindings: [{source: x, queue: {{{bound}}}, routingKey: k}]
            """, Accepting);

        SetupPlan plan = await _admin.PlanAsync("queues: [{name: jobs, deadLetterTopic: new}]");

        Assert.True(plan.Text().Contains("dead letters go to 'new'") == discards, plan.Text());
    }

    [Fact]
    public async Task The_dead_letters_of_a_protected_queue_cannot_go_to_an_auto_delete_queue()
    {
        await _admin.ApplyAsync("""
            queues: [{name: jobs}]
            declaredQueues: [{name: auto, autoDelete: true}]
            protections: [{name: jobs}]
            """);

        var refusal = await Assert.ThrowsAnyAsync<RequestException>(
            () => _admin.Queues.ConfigureAsync("jobs", new Dictionary<string, string?> { [Target] = "auto" }, Token));

        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
    }

    [Fact]
    public async Task A_dry_run_does_not_describe_a_hidden_target()
    {
        await _admin.ApplyAsync("topics: [{name: pay.ledger, configs: {retention.ms: 93d}}]\nqueues: [{name: shop.q}]");
        Dictionary<string, string?> configs = new() { [Target] = "pay.ledger" };
        ProposedChange[] change = [new("configure", "queue", "shop.q") { Configs = configs }];

        Assert.NotEmpty((await _admin.Protections.ReviewAsync(change, Token))[0].Discards);
        Assert.Empty((await _shop.Protections.ReviewAsync(change, Token))[0].Discards);
    }

    [Theory]
    [InlineData("topic: later, prefixed: true", true)]
    [InlineData("topic: 'amqp:queues/%2F/later', prefixed: true", true)]
    [InlineData("topic: 'amqp:queues/%2F/other', prefixed: true", false)]
    public async Task A_protection_extends_to_delayed_messages_by_any_form_of_ACL(string acl, bool isCovered)
    {
        await _admin.ApplyAsync($$$"""
            exchanges: [{name: later, type: x-delayed-message, arguments: {x-delayed-type: fanout}}]
            declaredQueues: [{name: mail}]
            bindings: [{source: later, queue: mail}]
            acls:
              - {principal: 'User:a', topic: 'amqp:queues/%2F/mail', operations: All}
              - {principal: 'User:a', {{{acl}}}, operations: All}
            protections: [{name: mail}]
            """);

        var reviews = await _admin.Protections.ReviewAsync([new("purge", "queue", "later.delayed")], Token);

        Assert.Equal(isCovered, reviews[0].Refusal is not null);
    }
}
