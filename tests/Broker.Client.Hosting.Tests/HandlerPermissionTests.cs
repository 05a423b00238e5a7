using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class HandlerPermissionTests
{
    private static readonly AclBinding Read = new("User:app", AclOperation.Read, AclResourceType.Topic, "shop.in");

    private static readonly AclBinding[] Consumer =
        [Read, Read with { ResourceType = AclResourceType.Group, ResourceName = "*" }];

    private static readonly AclBinding[] Team =
    [
        .. from type in (AclResourceType[])
            [AclResourceType.Topic, AclResourceType.Group, AclResourceType.TransactionalId]
           select new AclBinding("User:app", AclOperation.All, type, "shop.") { PatternType = AclPatternType.Prefixed },
    ];

    [Theory]
    [InlineData(HandlerKind.Queue, "shop.workers")]
    [InlineData(HandlerKind.ExactlyOnce, "transactional ids that start with 'shop.workers-'")]
    public async Task A_missing_permission_fails_the_start_and_a_teams_prefix_suffices(HandlerKind kind, string cause)
    {
        await using Scenario test = await StartAsync(isQueue: false);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartHostAsync(test, kind));
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);

        await test.Client.Acls.CreateAsync(Team, Token);
        await StartHostAsync(test, kind);
        await test.Cluster.WaitForRecordAsync("shop.workers.dlq", _ => true, Token);
    }

    [Fact]
    public async Task A_queues_worker_needs_only_to_read()
    {
        await using Scenario test = await StartAsync(isQueue: true);

        await StartHostAsync(test, HandlerKind.Queue, group: "shop.in");

        await test.Cluster.WaitForRecordAsync("shop.in.dlq", _ => true, Token);
    }

    [Fact]
    public async Task A_topic_handler_that_may_not_create_its_dead_letter_topic_keeps_the_record()
    {
        await using Scenario test = await StartAsync(isQueue: false);

        IHost host = await StartHostAsync(test, HandlerKind.Record);

        await UntilHealth(host, "may not set up topic 'shop.workers.dlq'");
        await test.Client.Acls.CreateAsync(Team, Token);
        await test.Cluster.WaitForRecordAsync("shop.workers.dlq", _ => true, Token);
        await UntilHealth(host, null);
    }

    private static async Task<Scenario> StartAsync(bool isQueue)
    {
        Scenario test = new(await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token));
        await (isQueue
            ? test.Client.Queues.CreateAsync("shop.in", token: Token)
            : test.Cluster.CreateTopicAsync("shop.in", 1, Token));
        await test.Client.Acls.CreateAsync(Consumer, Token);
        await test.Client.Users.SetPasswordAsync("app", "secret", token: Token);
        await using var producer = test.Client.CreateProducer<string, string>();
        await producer.SendAsync("shop.in", "k", "not a number", Token);
        return test;
    }

    private static Task<IHost> StartHostAsync(Scenario test, HandlerKind kind, string group = "shop.workers")
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHealthChecks().AddBroker();
        BrokerBuilder broker = builder.Services.AddBroker(test.Cluster.ClientOptions with
        {
            Sasl = test.Cluster.Security!.Admin with { Username = "app", Password = "secret" },
        });
        _ = kind switch
        {
            HandlerKind.Queue => broker.AddQueueHandler<string, int, Handler>("shop.in", group),
            HandlerKind.Record => broker.AddHandler<string, int, Handler>("shop.in", group, Quick),
            _ => broker.AddExactlyOnceHandler<string, int, Handler>("shop.in", group),
        };
        return test.StartHostAsync(builder);
    }

    private sealed class Handler : IRecordHandler<string, int>, IQueueHandler<string, int>
    {
        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token) => Task.CompletedTask;

        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) => Task.CompletedTask;
    }
}
