using Broker.Client;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class BalancerTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_paused_balancer_previews_its_moves_and_lists_them_once_resumed()
    {
        TestClusterOptions options = new() { Brokers = 2, Settings = { ["balancer.delay.ms"] = "0" } };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/balancer");
        await ChangeAsync("Enable balancer", "Enable");
        await ChangeAsync("Pause balancer", "Pause");
        await Expect(Figure("State")).ToHaveTextAsync("Paused");

        // All partitions start on broker 1.
        await ChangeAsync("Start maintenance of broker 2", "Confirm");
        await Expect(Rows.GetByText("Maintenance", new() { Exact = true })).ToHaveCountAsync(1);
        await client.Admin.CreateTopicAsync("uneven", new() { Partitions = 8, ReplicationFactor = 1 }, Token);
        await ChangeAsync("End maintenance of broker 2", "Confirm");
        await UntilAsync(async () => (await client.Balancer.PreviewAsync(Token)).PlannedMoves > 0);
        await Button("Preview").ClickAsync();
        await Expect(Dialog.Locator("tbody tr").First).ToContainTextAsync("uneven-");
        await ScreenshotAsync("balancer-preview");
        await Button("Close").ClickAsync();
        await Expect(Field("Finished moves").Locator("tr")).ToHaveCountAsync(0);

        await ChangeAsync("Resume balancer", "Resume");
        await Expect(Field("Finished moves")).ToContainTextAsync("uneven-");
        await ScreenshotAsync("balancer");
    }

    [Fact]
    public async Task A_move_from_a_stopped_broker_is_cancelled_and_its_topic_is_unpinned()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var server = await ServeAsync(cluster);
        await client.Admin.CreateTopicAsync("placed", new() { Partitions = 1, ReplicationFactor = 1 }, Token);
        await client.Admin.ReassignAsync("placed", 0, [new(3)], Token);
        await UntilAsync(async () => (await client.Admin.ListReassignmentsAsync(Token)).Count == 0);

        // The move cannot finish while the only replica is down.
        await cluster[3].StopAsync();
        await client.Admin.ReassignAsync("placed", 0, [new(1)], Token);
        await OpenAsync("/balancer");
        await Expect(Field("Running moves").Locator("td")).ToContainTextAsync(["placed-0", "3", "1", "is down"]);
        await ChangeAsync("Start maintenance of broker 3", "Confirm");
        await Expect(Button("End maintenance of broker 3")).ToBeVisibleAsync();
        await ScreenshotAsync("balancer-running");
        await ChangeAsync("Cancel the move of placed-0", "Confirm");
        await ChangeAsync("End maintenance of broker 3", "Confirm");
        cluster[3].Start();
        await Expect(Figure("Running")).ToHaveTextAsync("0");
        Assert.Equal([new(3)], (await client.Admin.DescribeTopicAsync("placed", Token)).Partitions[0].Replicas);

        await Button("Unpin a topic").ClickAsync();
        await Field("Topic").FillAsync("missing");
        await Button("Unpin").ClickAsync();
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("does not exist");
        await Field("Topic").FillAsync("placed");
        await Button("Unpin").ClickAsync();
        await Expect(Figure("Pinned partitions")).ToHaveTextAsync("0");
    }

    private async Task ChangeAsync(string button, string confirmation)
    {
        await Button(button).ClickAsync();
        await Button(confirmation).ClickAsync();
        await Expect(Dialog).ToHaveCountAsync(0);
    }
}
