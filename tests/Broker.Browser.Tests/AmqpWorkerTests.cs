using System.Text.Json.Nodes;
using Amqp;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class AmqpWorkerTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    private const int JobBytes = 500_000;

    [Fact]
    public async Task A_hung_workers_job_counts_as_bytes_out_and_is_released()
    {
        await PostAsync("queues", new { name = "scans", partitions = 1 });
        await ProduceAsync("scans", new { value = new string('x', JobBytes) });
        long start = (long)(await SendAsync(HttpMethod.Get, "stats"))["time"]!;
        Connection connection = await Connection.Factory.CreateAsync(new Address(Fixture.AmqpAddress));
        try
        {
            var hung = new ReceiverLink(new Session(connection), "hung", "scans");
            Assert.NotNull(await hung.ReceiveAsync(TimeSpan.FromSeconds(60)));
            await UntilAsync(async () => (await SendAsync(HttpMethod.Get, "stats"))["brokers"]!.AsArray()
                .SelectMany(broker => broker!["usage"]?["traffic"]!.AsArray() ?? [])
                .Any(each => (long)each!["time"]! > start && 2 * (double)each["bytesOutPerSecond"]! >= JobBytes));

            await OpenAsync("/queues/scans");
            await Expect(Rows.First).ToContainTextAsync("AMQP");
            await ScreenshotAsync("queue-consumers");
            await Button("Release stalled jobs").ClickAsync();
            await Button("Release").ClickAsync();
            await Expect(Page.GetByText("No consumer has stalled for that long")).ToBeVisibleAsync();

            await UntilAsync(async () =>
            {
                await Button("Release stalled jobs").ClickAsync();
                await Field("Stalled for at least").FillAsync("1s");
                await Button("Release").ClickAsync();
                await Expect(Dialog).ToHaveCountAsync(0);
                return await Page.GetByText("Released 1 job of 1 consumer").CountAsync() > 0;
            });
            JsonNode received = await PostAsync("queues/scans/receive", new { waitMs = 30_000 });
            Assert.Single(received["records"]!.AsArray());
        }
        finally
        {
            await connection.CloseAsync();
        }
    }
}
