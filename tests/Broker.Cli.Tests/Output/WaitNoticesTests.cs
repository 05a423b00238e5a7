using System.Diagnostics;
using System.Text.RegularExpressions;
using Broker.Cli.Output;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Output;

public sealed class WaitNoticesTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, 0, 1, 2, 3, 4)]
    [InlineData(1, 0, 1, 2, 3, 4, 5, 6, 10, 14)]
    [InlineData(0, 0, 5)]
    [InlineData(0, 0, 1, 7, 8, 14, 15)]
    [InlineData(2, 0, 3, 6, 20, 23, 26)]
    public void Each_lasting_wait_is_printed_once(int lines, params int[] seconds)
    {
        using StringWriter output = new();
        Clock clock = new();
        WaitNotices notices = new(output, clock);

        foreach (int second in seconds)
        {
            clock.Seconds = second;
            notices.Report("x");
        }

        Assert.Equal(string.Concat(Enumerable.Repeat("broker: waiting for x\n", lines)), $"{output}");
    }

    [Fact]
    public void Concurrent_waits_are_limited_and_ended_ones_make_space()
    {
        using StringWriter output = new();
        Clock clock = new();
        WaitNotices notices = new(output, clock);

        foreach (int second in (int[])[0, 3, 6, 20, 23, 26])
        {
            clock.Seconds = second;
            for (int i = 0; i < 1000; i++)
                notices.Report($"{second / 10} {i}");
        }

        Assert.Equal(2 * WaitNotices.MaxWaits, $"{output}".Count('\n'));
    }

    [Theory]
    [InlineData("produce orders")]
    [InlineData("consume orders --from beginning")]
    [InlineData("topic delete-records orders-0 --before 0")]
    public async Task A_command_reports_a_partition_without_a_leader(string command)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        (await cli.RunAsync("topic", "create", "orders", "-p", "1", "-r", "1", "-b", cluster.BootstrapServers))
            .Success();
        await (await cluster.WaitForLeaderAsync("orders", 0, Token)).StopAsync();

        await ExpectAsync(cluster, command, "(?i)leader");
    }

    [Fact]
    public async Task A_command_reports_a_broker_that_does_not_respond()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        using Process produce = cli.Start("produce", "orders", "--format=json", "-b", cluster.BootstrapServers);
        await produce.StandardInput.WriteLineAsync("first");
        Assert.Contains("offset", await produce.StandardOutput.ReadLineAsync(Token));
        using IDisposable outage = cluster[1].PartitionClients();

        await ExpectAsync(produce, $"{cluster[1].Address}");
    }

    [Fact]
    public async Task Produce_reports_a_full_disk()
    {
        FaultyFiles files = null!;
        var options = new TestClusterOptions
        {
            Brokers = 1,
            Settings = { ["disk.reserve.bytes"] = "1048576" },
            ConfigureEnvironment = (_, real) => real with { Files = files = new FaultyFiles(real.Files) },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        files.FreeBytes = _ => 0;
        using var limit = new CancellationTokenSource(options.Timeout);
        while (!cluster[1].Node.Services!.Health.Current().Any(each => each.Kind == "disk_full"))
            await Task.Delay(20, limit.Token);

        await ExpectAsync(cluster, "produce orders", "topic 'orders': .*disk");
    }

    private async Task ExpectAsync(TestCluster cluster, string command, string awaited)
    {
        using Process process = cli.Start([.. command.Split(' '), "-b", cluster.BootstrapServers]);
        await ExpectAsync(process, awaited);
    }

    private static async Task ExpectAsync(Process process, string awaited)
    {
        try
        {
            await process.StandardInput.WriteLineAsync("record");
            process.StandardInput.Close();
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            List<string> lines = [];
            while (!lines.Exists(line => Regex.IsMatch(line, $"^{WaitNotices.Prefix}.*{awaited}")))
            {
                string? next = await process.StandardError.ReadLineAsync(limit.Token);
                Assert.True(next is not null, string.Join('\n', lines));
                lines.Add(next);
            }
        }
        finally
        {
            process.Kill();
        }
    }

    private sealed class Clock : TimeProvider
    {
        public int Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
