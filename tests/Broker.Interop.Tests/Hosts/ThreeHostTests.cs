using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>A cluster on separate hosts, operated only through configuration files, the CLI and kcat.</summary>
public sealed class ThreeHostTests
{
    private const string Topic = "file";

    private static readonly byte[] Content =
        File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Broker.Server.dll"));

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_file_survives_a_leader_kill_a_disk_replacement_and_an_address_change()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var cluster = new HostCluster(network);
        await cluster.StartAsync();
        await cluster.RunAsync("topic", "create", Topic, "-r", "3");
        using var upload = new FileUpload(network.Client, cluster.Bootstrap, Topic, Content);
        await WaitForProgressAsync(network, cluster, upload);

        int killed = await LeaderAsync(network, cluster);
        await cluster[killed].KillAsync();
        await WaitForProgressAsync(network, cluster, upload);
        cluster[killed].Start();
        await WaitUntilHealthyAsync(cluster);

        int replaced = await LeaderAsync(network, cluster);
        await cluster[replaced].KillAsync();
        Directory.Delete(cluster.DataOf(replaced), recursive: true);
        cluster[replaced].Start();
        await WaitUntilHealthyAsync(cluster);

        // While this broker is down, both the partition and the metadata need the replaced disk for a majority.
        int moved = (replaced % 3) + 1;
        await cluster[moved].KillAsync();
        await WaitForProgressAsync(network, cluster, upload);
        await WaitForQuorumAsync(cluster, replaced, "200");
        await cluster.StartOnNewHostAsync(moved, "spare");
        await WaitUntilHealthyAsync(cluster);

        // Leaves the replaced and the moved broker to finish and serve the file.
        await cluster[(moved % 3) + 1].KillAsync();
        await upload.CompleteAsync();
        Assert.Equal(Content, await DownloadAsync(network, cluster));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Running_voters_and_an_observer_follow_host_names_to_new_IPv6_addresses()
    {
        using HostNetwork network = await HostNetwork.CreateAsync(isIPv6: true);
        using var cluster = new HostCluster(network, settings =>
            (settings["listeners.client.bind"], settings["peer.bind"]) = ("[::]:9092", "[::]:9192"));
        await cluster.StartAsync(4);
        await cluster.RunAsync("topic", "create", Topic, "-r", "4");

        for (int id = 1; id <= 4; id++)
            await network.ChangeAddressAsync(cluster.HostOf(id));

        using var upload = new FileUpload(network.Client, cluster.Bootstrap, Topic, Content);
        await upload.CompleteAsync();
        await WaitForQuorumAsync(cluster, 4, "200");
        await WaitUntilHealthyAsync(cluster);
        Assert.Equal(Content, await DownloadAsync(network, cluster));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Health_reports_the_lost_quorum_after_two_disks_are_replaced_at_once()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var cluster = new HostCluster(network);
        await cluster.StartAsync();
        await Task.WhenAll(cluster[2].KillAsync(), cluster[3].KillAsync());
        foreach (int id in (int[])[2, 3])
        {
            Directory.Delete(cluster.DataOf(id), recursive: true);
            cluster[id].Start();
        }

        await WaitForQuorumAsync(cluster, 1, "503");
        await WaitForQuorumAsync(cluster, 2, "503");
        var failure = await Assert.ThrowsAsync<StockClientException>(() => cluster.RunAsync("cluster", "health"));
        Assert.Contains("ended with 1\n", failure.Message, StringComparison.Ordinal);
        Assert.True(failure.Message.Contains("metadata quorum lost", StringComparison.Ordinal), failure.Message);
    }

    private static async Task WaitUntilHealthyAsync(HostCluster cluster)
    {
        await cluster.WaitUntilReadyAsync();
        await cluster.RunAsync("cluster", "health", "--watch");
    }

    private static Task WaitForQuorumAsync(HostCluster cluster, int id, string status) => cluster.UntilAsync(
        $"status {status} from /health/quorum of broker {id}",
        async () => (await cluster.GetAsync(id, "/health/quorum")).Split(' ') is [_, var code, ..] && code == status);

    // Waits until a record that the producer has not been given yet is committed.
    private static Task WaitForProgressAsync(HostNetwork network, HostCluster cluster, FileUpload upload)
    {
        int written = upload.Records;
        return cluster.UntilAsync($"offset {written} to be committed", async () =>
        {
            string output = await network.Client.ShellAsync(
                "kcat -Q -m 2 -b $1 -t $2:0:-1 || true", cluster.Bootstrap, Topic);
            return long.TryParse(output.Split(' ')[^1], CultureInfo.InvariantCulture, out long end) && end > written;
        });
    }

    private static async Task<int> LeaderAsync(HostNetwork network, HostCluster cluster)
    {
        int leader = -1;
        await cluster.UntilAsync("a partition leader", async () =>
        {
            string listed = await network.Client.RunAsync("kcat", "-LJ", "-m30", "-b", cluster.Bootstrap, "-t", Topic);
            return (leader = (int)JsonNode.Parse(listed)!["topics"]![0]!["partitions"]![0]!["leader"]!) > 0;
        });
        return leader;
    }

    private static async Task<byte[]> DownloadAsync(HostNetwork network, HostCluster cluster)
    {
        string copy = Path.Combine(network.Folder, "copy");
        await network.Client.ShellAsync("""kcat -CEeq -m30 -b $1 -t $2 -f %s >"$3";""", cluster.Bootstrap, Topic, copy);
        return await File.ReadAllBytesAsync(copy);
    }
}
