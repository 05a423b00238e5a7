using Broker.Cli.Commands.Dev;
using Broker.Client;
using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Dev;

public sealed class DevLoadTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_lost_count_rises_by_exactly_the_records_that_disappear()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync(DevLoad.Topic, 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var load = new DevLoad(cluster.ClientOptions);

        await RunUntilAsync(load, load.Start, status => status.ReadBack >= 10);
        LoadStatus intact = await RunUntilAsync(load, load.Stop, IsStopped);
        Assert.Equal((intact.Acknowledged, 0), (intact.ReadBack, intact.Lost));

        await client.Admin.DeleteRecordsAsync(new TopicPartition(DevLoad.Topic, 0), new Offset(7), Token);
        Assert.Equal(
            intact with { ReadBack = intact.ReadBack - 7, Lost = 7 },
            await RunUntilAsync(load, load.Verify, IsStopped));

        await client.Admin.DeleteTopicAsync(DevLoad.Topic, Token);
        Assert.Equal(
            intact with { ReadBack = 0, Lost = intact.Acknowledged },
            await RunUntilAsync(load, load.Verify, IsStopped));
    }

    private static bool IsStopped(LoadStatus status) => status.State == "stopped";

    private static async Task<LoadStatus> RunUntilAsync(DevLoad load, Action command, Func<LoadStatus, bool> condition)
    {
        command();
        for (int attempt = 0; !condition(load.Status); attempt++)
        {
            Assert.True(attempt < 2000, $"Timed out at {load.Status}");
            await Task.Delay(20, Token);
        }

        return load.Status;
    }
}
