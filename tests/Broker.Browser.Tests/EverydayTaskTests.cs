using System.Text.RegularExpressions;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Playwright;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Browser.Tests;

/// <summary>On a secured cluster with odd names, while a RabbitMQ client publishes.</summary>
[Trait("Tier", "Full")]
public sealed class EverydayTaskTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    private const string Host = "shop/eu";
    private const string Exchange = $"Orders:{Markup}";
    private const string Queue = "billing:new ünï/%2F?#";
    private const string Password = "a-long-pässword";

    [Fact]
    public Task An_administrator_publishes_closes_a_connection_and_adds_replicas() => RunAsync(async (cluster, app) =>
    {
        await OpenAsync("/exchanges?sort=published&descending=true");
        await SignInAsync("admin", cluster.Security!.Admin.Password!);
        await Expect(Rows.First.Locator("td.number").First).ToHaveTextAsync(new Regex("^[1-9]"));
        await ScreenshotAsync("exchange-rates");
        await Button($"Publish to {Exchange}").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("would be dropped");
        await Field("Routing key").FillAsync("order.test");
        await Field("Message id").FillAsync("test-1");
        await Expect(Dialog.Locator("tbody tr")).ToContainTextAsync([Queue]);
        await ScreenshotAsync("publish");
        await Button("Publish").ClickAsync();
        await Expect(Page.GetByText("Published to 1 destination")).ToBeVisibleAsync();

        await OpenAsync("/trace?value=test-1");
        await Expect(Main).ToContainTextAsync("Waiting");
        await ScreenshotAsync("trace-published");
        await OpenAsync("/queues");
        await Expect(Rows).ToContainTextAsync([Queue]);
        await ScreenshotAsync("busy-queues");

        await OpenAsync("/topics/single/partitions");
        await Button("Replication factor").ClickAsync();
        await Field("Replicas of each partition").FillAsync("4");
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("only 3 can take replicas");
        await Field("Replicas of each partition").FillAsync("3");
        await Expect(Dialog).ToContainTextAsync("This changes 2 partitions");
        await ScreenshotAsync("replication-plan");
        await Button("Start").ClickAsync();
        await Expect(Main.GetByRole(AriaRole.Meter)).ToBeVisibleAsync();
        await ScreenshotAsync("replication-progress");
        await using (BrokerClient admin = await cluster.ConnectAsync(Token))
            await ThrottleAsync(admin, "1000000000");
        await Expect(Main.GetByRole(AriaRole.Meter)).ToHaveCountAsync(0);
        await Expect(Main).ToContainTextAsync("replication factor 3");

        await OpenAsync("/connections");
        await Expect(Rows).ToContainTextAsync(["HTTP", "AMQP 0-9-1"]);
        await ScreenshotAsync("all-connections");
        await Button("User:app").ClickAsync();
        await Expect(Rows).ToHaveCountAsync(1);
        Assert.EndsWith("?user=User%3Aapp", Page.Url);
        await Button($"Close {Markup}").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("its 1 exclusive queue will be deleted");
        await ScreenshotAsync("close-connection");
        Assert.True(app.IsOpen);
        await Discard.CheckAsync();
        await Button("Close connection").ClickAsync();
        await Expect(Main).ToContainTextAsync("No connections");
        await UntilAsync(() => Task.FromResult(app.CloseReason?.ReplyCode == 320));

        await OpenAsync("/setup");
        await Button("Download export").ClickAsync();
        await Expect(Main).ToContainTextAsync("need the broker executable");
    });

    [Fact]
    public Task Users_with_few_rights_see_only_what_they_may_and_change_nothing() => RunAsync(async (_, app) =>
    {
        await OpenAsync("/connections");
        await SignInAsync("viewer", Password);
        await Expect(Button($"Close {Markup}")).ToBeDisabledAsync();
        await OpenAsync("/topics/single");
        await Expect(Button("Replication factor")).ToBeDisabledAsync();
        await OpenAsync("/exchanges");
        await Button($"Publish to {Exchange}").ClickAsync();
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("refused for user 'viewer'");
        await ScreenshotAsync("publish-denied");
        await Button("Cancel").ClickAsync();
        await Button("Sign out").ClickAsync();

        await SignInAsync("app", Password);
        await Button($"Publish to {Exchange}").ClickAsync();
        await Field("Routing key").FillAsync("order.test");
        await Expect(Dialog).ToContainTextAsync("You may not describe 1 of them");
        await Expect(Dialog).Not.ToContainTextAsync("billing");
        await Expect(Link("Connections").Or(Link("Setup"))).ToHaveCountAsync(0);
        await OpenAsync("/connections");
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("Describe");
        await ScreenshotAsync("connections-denied");
        Assert.True(app.IsOpen);
    });

    private static Task ThrottleAsync(BrokerClient admin, string rate) => admin.BrokerConfigs.AlterAsync(
        null, new Dictionary<string, string?> { ["follower.replication.throttled.rate"] = rate }, [], Token);

    private static async Task PrepareAsync(BrokerClient admin)
    {
        await admin.Exchanges.DeclareVirtualHostAsync(Host, token: Token);
        await admin.Exchanges.DeclareAsync(new(Exchange, "topic", Host), token: Token);
        await admin.Exchanges.DeclareQueueAsync(new(Queue, Host), token: Token);
        await admin.Exchanges.BindAsync(new(Exchange, Queue, "queue", "order.*", Host), token: Token);
        string prefix = (await admin.Exchanges.ListAsync(Host, Token)).VirtualHosts[0].Prefix!;
        foreach (string user in (string[])["app", "viewer"])
            await admin.Users.SetPasswordAsync(user, Password, token: Token);
        await admin.Acls.CreateAsync(
            [
                new("User:app", AclOperation.Write, AclResourceType.Topic, $"exchange:{prefix}{Exchange}"),
                new("User:viewer", AclOperation.Describe, AclResourceType.Cluster, AclBinding.ClusterName),
                new("User:viewer", AclOperation.Describe, AclResourceType.Topic, "*"),
                new("User:viewer", AclOperation.Describe, AclResourceType.Topic, $"exchange:{prefix}{Exchange}"),
            ],
            Token);

        await admin.Admin.CreateTopicAsync("single", new() { Partitions = 2, ReplicationFactor = 1 }, Token);
        await admin.Admin.AlterTopicConfigsAsync(
            "single", new Dictionary<string, string?> { ["follower.replication.throttled.replicas"] = "*" }, [], Token);
        await ThrottleAsync(admin, "1");
        await using Producer producer = admin.CreateProducer();
        for (int i = 0; i < 8; i++)
            await producer.SendAsync(new() { Topic = "single", Partition = i % 2, Value = new byte[600_000] }, Token);
    }

    private static async Task PublishAsync(IChannel channel, CancellationToken stop)
    {
        for (int i = 0; ; i++)
        {
            await channel.BasicPublishAsync(Exchange, i % 10 == 0 ? "typo" : "order.new", new byte[100], stop);
            await Task.Delay(10, stop);
        }
    }

    private async Task RunAsync(Func<TestCluster, IConnection, Task> test)
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Amqp = true }, Token);
        await using (BrokerClient admin = await cluster.ConnectAsync(Token))
            await PrepareAsync(admin);
        await using var server = await ServeAsync(cluster);
        ConnectionFactory factory = new()
        {
            Uri = cluster[2].AmqpUrl,
            VirtualHost = Host,
            UserName = "app",
            Password = Password,
            AutomaticRecoveryEnabled = false,
        };
        factory.Ssl.CertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        await using IConnection app = await factory.CreateConnectionAsync(Markup, Token);
        IChannel channel = await app.CreateChannelAsync(cancellationToken: Token);
        await channel.QueueDeclareAsync(cancellationToken: Token);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task load = PublishAsync(channel, stop.Token);

        await test(cluster, app);

        await stop.CancelAsync();
        Assert.True(await Record.ExceptionAsync(() => load) is OperationCanceledException || !app.IsOpen);
    }
}
