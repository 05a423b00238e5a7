using Broker.Client.Tests;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests.Declarations;

[Trait("Tier", "Default")]
public sealed class DeclarationTests
{
    private const string VerifyOnly = "Declarations:VerifyOnly=true";

    private readonly LogLines _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Instances_that_start_together_create_everything_before_other_services_start()
    {
        await using TestCluster cluster = await StartAsync(brokers: 3);
        IHost[] hosts = [.. Enumerable.Range(0, 4).Select(_ => Build(cluster.ClientOptions, usesAtStart: true))];

        await Task.WhenAll(hosts.Select(host => host.StartAsync(Token)));

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Equal(4, (await client.Admin.DescribeTopicAsync("orders", Token)).Partitions.Count);
        Assert.Equal("1000000", (await client.Admin.DescribeTopicConfigsAsync("orders", Token))["retention.ms"]);
        Assert.True(await client.Queues.ExistsAsync("jobs", Token));
        foreach (IHost host in hosts)
        {
            Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);
            host.Dispose();
        }
    }

    [Fact]
    public async Task Verification_creates_nothing_and_names_all_that_is_missing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, Token);
        await cluster.CreateTopicAsync("jobs", token: Token);

        string error = await FailToStartAsync(cluster.ClientOptions, VerifyOnly);

        Assert.Contains(
            "topic 'orders' does not exist; create it with "
                + "`broker topic create orders --partitions 4 --config retention.ms=1000000`",
            error);
        Assert.Contains("'jobs' is not a queue", error);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.DoesNotContain(await client.Admin.ListTopicsAsync(Token), topic => topic.Name == "orders");
        Assert.Contains("--convert-topic", await FailToStartAsync(cluster.ClientOptions));
    }

    [Fact]
    public async Task An_existing_topic_keeps_its_settings_and_differences_are_logged()
    {
        await using TestCluster cluster = await StartAsync(brokers: 1);
        await cluster.CreateTopicAsync("orders", partitions: 2, Token);
        using IHost host = Build(cluster.ClientOptions);

        await host.StartAsync(Token);

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Equal(2, (await client.Admin.DescribeTopicAsync("orders", Token)).Partitions.Count);
        Assert.Single(_log.Containing("2 of 4 partitions; retention.ms is 604800000, not 1000000"));
    }

    [Fact]
    public async Task A_user_who_may_not_create_starts_only_once_everything_exists()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Users.SetPasswordAsync("app", "secret", token: Token);
        await root.Acls.CreateAsync([new("User:app", AclOperation.Write, AclResourceType.Topic, "*")], Token);
        ClientOptions app = cluster.ClientOptions with
        {
            Sasl = cluster.Security!.Admin with { Username = "app", Password = "secret" },
        };
        Assert.Contains("lacks the Create permission", await FailToStartAsync(app));
        Assert.Contains("uthentication", await FailToStartAsync(app with { Sasl = app.Sasl with { Password = "x" } }));

        await cluster.CreateTopicAsync("orders", token: Token);
        await root.Queues.CreateAsync("jobs", token: Token);

        using IHost host = Build(app);
        await host.StartAsync(Token);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);
    }

    [Fact]
    public async Task A_host_starts_during_an_outage_and_is_unhealthy_until_the_declarations_hold()
    {
        await using TestCluster cluster = await StartAsync(brokers: 1);
        await cluster[1].KillAsync();
        using IHost host = Build(cluster.ClientOptions, false, VerifyOnly, "Declarations:StartupWait=00:00:00.2");

        await host.StartAsync(Token);
        await cluster.HealAsync(Token);

        await Replies.Echo.UntilAsync(async () =>
            (await CheckAsync(host)).Description?.StartsWith("declarations: queue 'jobs' does not") == true);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.NotEmpty(_log.Containing("topic 'orders' does not exist"));
        Dictionary<string, string?> configs = new() { ["retention.ms"] = "1000000" };
        await cluster.CreateTopicAsync("orders", new TopicSettings { Partitions = 4, Configs = configs }, Token);
        await client.Queues.CreateAsync("jobs", token: Token);
        await Replies.Echo.UntilAsync(async () => (await CheckAsync(host)).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Invalid_declarations_are_refused()
    {
        BrokerBuilder broker = new ServiceCollection().AddBroker("127.0.0.1:1").DeclareTopic("orders");
        Assert.Throws<ArgumentException>(() => broker.DeclareQueue("orders"));
        Assert.Throws<RequestException>(() => broker.DeclareTopic("no spaces"));

        await using TestCluster cluster = await StartAsync(brokers: 1);
        Assert.Contains("Verify", await FailToStartAsync(cluster.ClientOptions, "Declarations:Verify=true"));
    }

    private static Task<TestCluster> StartAsync(int brokers) => TestCluster.StartAsync(
        new TestClusterOptions { Brokers = brokers, Settings = { ["auto.create.topics.enable"] = "false" } }, Token);

    private static async Task<HealthReportEntry> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token)).Entries.Single().Value;

    private async Task<string> FailToStartAsync(ClientOptions options, params string[] settings)
    {
        using IHost host = Build(options, false, settings);
        return (await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Token))).Message;
    }

    private IHost Build(ClientOptions options, bool usesAtStart = false, params string[] settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = ["Broker:BootstrapServers=unused:1", .. settings.Select(each => $"Broker:{each}")] });
        if (usesAtStart)
            builder.Services.AddHostedService<EarlyService>();
        builder.Services
            .AddBroker(builder.Configuration.GetSection("Broker"), _ => options with { LoggerFactory = _log })
            .DeclareQueue("jobs")
            .DeclareTopic("orders", new()
            {
                Partitions = 4,
                Configs = new Dictionary<string, string?> { ["retention.ms"] = "1000000" },
            });
        builder.Services.AddHealthChecks().AddBroker();
        return builder.Build();
    }

    private sealed class EarlyService(BrokerClient client) : IHostedService
    {
        // The metadata leader responds, and knows every topic that has been created.
        public Task StartAsync(CancellationToken token) => client.Admin.AlterTopicConfigsAsync(
            "orders", new Dictionary<string, string?> { ["segment.ms"] = "86400000" }, [], token);

        public Task StopAsync(CancellationToken token) => Task.CompletedTask;
    }
}
