using Broker.Client;
using Broker.Client.Health;
using Broker.Server.Tests.Timing;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Node;

public sealed class ClockSyncTests
{
    private const int SkewLogged = 2760;
    private const string Topic = "orders";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Records_outlive_brokers_that_start_with_wrong_clocks() => RunAsync([30, 0, -30], startsWrong: true);

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(new[] { 30, 0, -30 }, false)]
    [InlineData(new[] { 30, 0 }, false)]
    [InlineData(new[] { 30, 0 }, true)]
    [InlineData(new[] { -30, 0 }, true)]
    public Task Records_outlive_jumps_and_ties(int[] days, bool startsWrong) => RunAsync(days, startsWrong);

    // Every broker leads a partition, stamps a record and applies retention to it.
    private static async Task RunAsync(int[] days, bool startsWrong)
    {
        var log = new EventLog();
        JumpingClock[] clocks =
            [.. days.Select(ahead => new JumpingClock(TimeProvider.System) { DaysAhead = startsWrong ? ahead : 0 })];
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = days.Length,
                Loggers = log,
                Settings =
                {
                    ["log.retention.check.interval.ms"] = "100",
                    ["log.message.timestamp.type"] = "LogAppendTime",
                },
                ConfigureEnvironment = (id, environment) => environment with { Time = clocks[id - 1] },
            },
            Token);
        await cluster.CreateTopicAsync(Topic, days.Length, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        await using Consumer consumer = client.CreateConsumer();
        int[] partitions = [.. Enumerable.Range(0, days.Length)];
        await WriteAsync();
        foreach ((JumpingClock clock, int ahead) in clocks.Zip(days))
            clock.DaysAhead = ahead;
        await WriteAsync();
        await Eventually.HoldsAsync(() => log.Contains(SkewLogged));
        Assert.True(await WarnsAsync());

        // Correct clocks would now expire anything that a slow clock had stamped.
        SetAll(0);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (await WarnsAsync())
            await Task.Delay(100, limit.Token);
        Assert.All(await StartsAsync(), start => Assert.Equal(0, start));

        SetAll(100);
        while ((await StartsAsync()).Any(start => start < 2))
            await Task.Delay(100, limit.Token);

        void SetAll(int ahead) => Array.ForEach(clocks, clock => clock.DaysAhead = ahead);

        Task WriteAsync() => Task.WhenAll(partitions.Select(async partition =>
            await producer.SendAsync(new ProducerRecord { Topic = Topic, Partition = partition }, Token)));

        Task<long[]> StartsAsync() => Task.WhenAll(partitions.Select(async partition =>
            (await consumer.ResolveAsync(new(Topic, partition), StartPosition.Earliest, Token)).Value));

        async Task<bool> WarnsAsync() =>
            (await ClusterHealthCheck.RunAsync(client, Token)).Warnings.Any(each => each.Condition == "clock_skew");
    }
}
