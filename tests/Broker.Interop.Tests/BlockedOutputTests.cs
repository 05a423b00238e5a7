using Broker.Client;
using Broker.Client.Administration;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

[Trait("Tier", "Full")]
public sealed class BlockedOutputTests
{
    private const int MoreThanQueuedLines = 11_000;

    [Fact]
    public async Task A_broker_whose_output_is_not_read_keeps_serving_and_reports_the_dropped_lines()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 0, more: 1);
        BrokerProcess broker = cluster.Broker(1);
        string blocked = $"{cluster.DataOf(1)}.blocked";
        File.WriteAllText(blocked, "");
        broker.Launcher = ["bash", "-c", """exec "$@" > >(while [ -e "$0" ]; do sleep 0.1; done; cat)""", blocked];
        Dictionary<string, string?> config = new() { ["share.auto.offset.reset"] = "earliest" };
        try
        {
            broker.Start();
            await cluster.WaitUntilReadyAsync();
            await using BrokerClient client =
                await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), token);

            // Each call writes a line to the audit log.
            for (int i = 0; i < MoreThanQueuedLines; i++)
                await client.Configs.AlterAsync(ConfigResourceType.Group, "group", config, token: token);
        }
        finally
        {
            File.Delete(blocked);
        }

        await Deadline.UntilAsync(
            "the queued lines", ChildProcess.Limit, () => Task.FromResult(broker.Printed.Count('\n') >= 10_000));

        // The report precedes the next line that is logged.
        await broker.StopAsync();
        await Deadline.UntilAsync(
            "the report", ChildProcess.Limit, () => Task.FromResult(broker.Printed.Contains("message(s) dropped")));
    }
}
