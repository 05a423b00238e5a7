using Broker.Client.Hosting.Tests.Defaults;
using Broker.Client.Queues;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Defaults.Application;

namespace Broker.Client.Hosting.Tests.Declarations;

[Trait("Tier", "Default")]
public sealed class DeclaredSettingsTests
{
    private static readonly QueueSettings Declared = new()
    {
        Partitions = 2,
        MaxBytes = 1 << 20,
        Ordering = QueueOrdering.Key,
        DeliveryLimit = 7,
        RetryBackoff = TimeSpan.FromSeconds(3),
        DeduplicationWindow = TimeSpan.FromMinutes(1),
        SingleActiveConsumer = true,
    };

    [Fact]
    public async Task Verification_names_each_difference_and_the_command_that_creates_the_queue()
    {
        await using TestCluster cluster = await StartClusterAsync();
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync("plain", new() { Partitions = 1 }, Token);
        await client.Queues.CreateAsync("same", Declared, Token);

        Assert.Null(await VerifyAsync(cluster.ClientOptions, "same", Declared));
        QueueSettings replicated = Declared with { ReplicationFactor = 3 };
        string? differences = await VerifyAsync(cluster.ClientOptions, "plain", replicated);
        string[] expected =
        [
            "1 of 2 partitions", "1 of 3 replicas", "share.ordering is group, not key", "limit is 5, not 7",
            "backoff.ms is 1000, not 3000", "window.ms is 0, not 60000", "enable is false, not true", "not 1048576",
        ];
        Assert.All(expected, each => Assert.Contains(each, differences));
        Assert.EndsWith(
            "`broker queue create missing --partitions 2 --replication-factor 3 --config share.ordering=key`",
            await VerifyAsync(
                cluster.ClientOptions, "missing",
                new() { Partitions = 2, ReplicationFactor = 3, Ordering = QueueOrdering.Key }));
    }

    [Fact]
    public async Task A_send_before_the_start_does_not_create_a_declared_name_with_other_settings()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, Settings = { ["auto.create.topics.enable"] = "true" } }, Token);
        using IHost host = new Application().Build(cluster.ClientOptions, broker => broker.AddProducer<string, string>()
            .DeclareTopic("prices", new() { Partitions = 6 }).DeclareQueue("jobs"));
        var producer = host.Services.GetRequiredService<IBrokerProducer<string, string>>();

        await Task.WhenAll(
            ((string[])["prices", "jobs", "undeclared"]).Select(name => producer.SendAsync(name, "k", "v", Token)));

        await host.StartAsync(Token);
        var client = host.Services.GetRequiredService<BrokerClient>();
        Assert.Equal(6, (await client.Admin.DescribeTopicAsync("prices", Token)).Partitions.Count);
        Assert.True(await client.Queues.ExistsAsync("jobs", Token));
    }

    private static async Task<string?> VerifyAsync(ClientOptions options, string name, QueueSettings settings)
    {
        using IHost host = new Application().Build(options, broker =>
            broker.DeclareQueue(name, settings).ConfigureDeclarations(each => each with { VerifyOnly = true }));
        return (await Record.ExceptionAsync(() => host.StartAsync(Token)))?.Message;
    }
}
