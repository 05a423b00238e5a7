using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>The procedures of docs/operate/backup.md. Restores use another network and other names.</summary>
[Trait("Tier", "Full")]
public sealed class BackupTests
{
    private const string Voters = "1@new-1:9192,2@new-2:9192,3@new-3:9192";

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public async Task Records_configs_and_committed_offsets_are_restored_on_other_hosts(int archives)
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        await BackUpAsync(archives, network.Folder);

        using var cluster = new HostCluster(network, settings => settings["metadata.voters"] = Voters);
        for (int id = 1; id <= archives; id++)
        {
            await network.Client.ShellAsync(
                """mkdir "$2"; tar -xf "$1" -C "$2"; "$3" log verify "$2";""",
                Path.Combine(network.Folder, $"{id}.tar"), cluster.DataOf(id), Tree.Executable);
        }

        if (archives == 1)
        {
            await network.Client.RunAsync(
                Tree.Executable, "recover", "--survivors=1", "--accept-data-loss", "--set=broker.id=1",
                $"--set=data.dir={cluster.DataOf(1)}", "--set=listeners.client.bind=0.0.0.0:9092",
                $"--set=metadata.voters={Voters}");
            await cluster.StartOnNewHostAsync(1, "new-1");
            await cluster.WaitUntilReadyAsync();
        }

        for (int id = archives == 1 ? 2 : 1; id <= 3; id++)
            await cluster.StartOnNewHostAsync(id, $"new-{id}");
        await cluster.WaitUntilReadyAsync();
        await cluster.RunAsync("cluster", "health", "--watch");

        Assert.Contains("123456789", await cluster.RunAsync("topic", "describe", "t"), StringComparison.Ordinal);
        Assert.Equal("1001\n", await network.Client.ShellAsync(
            "echo 1001 | kcat -P -b $1 -t t; kcat -q -c1 -b $1 -X auto.offset.reset=earliest -G g t",
            cluster.Bootstrap));
        Assert.Equal(
            string.Concat(Enumerable.Range(1, 1001).Select(number => $"{number}\n")),
            await network.Client.ShellAsync("kcat -Ceq -m30 -b $1 -t t", cluster.Bootstrap));
    }

    private static async Task BackUpAsync(int brokers, string destination)
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var cluster = new HostCluster(network, settings =>
            (settings["offsets.topic.num.partitions"], settings["group.initial.rebalance.delay.ms"]) = (3, 0));
        await cluster.StartAsync();
        await cluster.RunAsync("topic", "create", "t", "-r", "3", "--config", "retention.ms=123456789");
        await network.Client.ShellAsync(
            "seq 1000 | kcat -P -b $1 -t t; kcat -eq -b $1 -X auto.offset.reset=earliest -G g t", cluster.Bootstrap);
        await cluster.RunAsync("cluster", "health", "--watch");
        await Task.WhenAll(Enumerable.Range(1, brokers).Select(id => cluster[id].StopAsync()));
        for (int id = 1; id <= brokers; id++)
            await network.Client.RunAsync("tar", "-cSf", $"{destination}/{id}.tar", "-C", cluster.DataOf(id), ".");
    }
}
