using System.Text.Json;
using Broker.Client.Health;
using Broker.Model;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.Health;

[Trait("Tier", "Default")]
public sealed class ClusterHealthCheckTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_lost_broker_is_reported_and_blocks_a_stop_also_without_a_quorum()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await cluster.CreateTopicAsync("t", 2, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await UntilReportedAsync(report => report.Severity == HealthSeverity.Note, blockers: 0);

        await cluster[3].KillAsync();
        await UntilReportedAsync(report => report is { Down: [{ Value: 3 }], Partitions.Count: 2 }, blockers: 3);
        await UntilAsync(client, each => ConditionsOf(each) == "broker_down partition_degraded");

        await cluster[2].KillAsync();
        await UntilAsync(client, each => each is { QuorumLost: not null, Partitions: [{ State: "leaderless" }, _] });
        await UntilAsync(client, each => ConditionsOf(each) == "broker_down quorum_lost partition_offline");
        Assert.NotEmpty(await ClusterHealthCheck.FindStopBlockersAsync(client, [new(1)], Token));

        static string ConditionsOf(ClusterHealthReport report) =>
            string.Join(' ', report.Failures.Select(each => each.Condition).Distinct());

        Task UntilReportedAsync(Func<ClusterHealthReport, bool> holds, int blockers) => RetryAsync(async () =>
        {
            ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, Token);
            Assert.True(holds(report), TextOf(report));
            var found = await ClusterHealthCheck.FindStopBlockersAsync(client, [new(1)], Token);
            Assert.Equal(blockers, found.Count);
        });
    }

    [Fact]
    public async Task A_controller_that_only_clients_cannot_reach_or_that_hangs_is_reported()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        TimeSpan timeout = TimeSpan.FromSeconds(1);
        await using var client =
            BrokerClient.Create(cluster.ClientOptions with { RequestTimeout = timeout, ConnectTimeout = timeout });
        await UntilAsync(client, report => report.Severity == HealthSeverity.Note);
        TestBroker controller = await cluster.WaitForMetadataLeaderAsync(Token);
        (BrokerId id, BrokerId other) = (new(controller.Id), new((controller.Id % 3) + 1));

        using (controller.PartitionClients())
        {
            await UntilAsync(client, report => report.Silent.Any(each => each.Key == id));
            Assert.NotEmpty(await ClusterHealthCheck.FindStopBlockersAsync(client, [other], Token));
        }

        using (controller.Pause())
            await UntilAsync(client, report => report.ClusterProblems().Any(problem => problem.Broker == id));
    }

    private static string TextOf(ClusterHealthReport report) => string.Join(
        '\n',
        [
            .. report.ClusterProblems().Select(problem => $"{problem}"),
            .. report.Partitions.Select(each => $"{each.ToProblem()} {JsonSerializer.Serialize(each)}"),
            .. report.Links.Select(link => $"{link with { RoundTrip = null }}"),
            JsonSerializer.Serialize(report.Features),
        ]);

    private static Task UntilAsync(BrokerClient client, Func<ClusterHealthReport, bool> holds) => RetryAsync(async () =>
    {
        ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, Token);
        Assert.True(holds(report), TextOf(report));
    });

    private static async Task RetryAsync(Func<Task> assertions)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (await Xunit.Record.ExceptionAsync(assertions) is { } failure)
        {
            Assert.False(limit.IsCancellationRequested, failure.ToString());
            await Task.Delay(100, Token);
        }
    }
}
