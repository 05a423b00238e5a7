using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Client.Health;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Hosts;
using Broker.Model;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Clusters with default timeouts whose brokers are far apart, and whose clients use TLS and SASL.</summary>
public sealed class DistantClusterTests
{
    private const string Topic = "file";

    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(75);

    /// <summary>Longer than the default broker session and the time for which a replica may lag.</summary>
    private static readonly TimeSpan Hold = TimeSpan.FromSeconds(15);

    private static readonly TopicPartition Partition = new(Topic, 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Tier", "Full")]
    public Task A_file_survives_a_broken_link_and_restarts_150_ms_apart_with_mutual_TLS() => RunAsync();

    [Fact]
    [Trait("Tier", "Full")]
    public Task A_file_survives_a_broken_link_and_restarts_150_ms_apart_with_a_peer_secret() => RunAsync(
        "BROKER__SECURITY_INTER_BROKER_PROTOCOL=PLAINTEXT", "BROKER__PEER_SECRET=the-secret-of-a-test-cluster");

    /// <param name="variables">Settings for the brokers' environment. A peer secret has no effect beside TLS.</param>
    private static Task RunAsync(params string[] variables)
    {
        Requires.That(Requirements.CanOpenTun(), "access to /dev/net/tun, to delay packets");
        return Sandboxed.RunAsync(async folder =>
        {
            NamespaceNetwork network = await NamespaceNetwork.CreateAsync(3);
            await network.PrepareDetourAsync();
            await network.DisturbAsync("distance", new Disturbance([1, 2, 3], sent => [sent + OneWay]));
            await using var cluster = new NodeCluster(folder, 3, network, [Tree.Executable], isSecure: true);
            try
            {
                await BootstrapAsync(cluster, variables);
                await CopyFileAsync(cluster, new LinkFilter(network), Path.Combine(folder, "copy"));
                cluster.ThrowIfAnyExited();
            }
            catch
            {
                ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
                foreach (Node node in cluster.Nodes)
                    output.WriteLine($"broker {node.Id}:\n{File.ReadAllText(node.LogFile)}");
                throw;
            }

            Assert.InRange(network.Disturbed.Delay / network.Disturbed.Sent, 0.9 * OneWay, TimeSpan.MaxValue);
        });
    }

    private static async Task BootstrapAsync(NodeCluster cluster, string[] variables)
    {
        // Chaos runs tune the brokers. Only their addresses and credentials stay.
        foreach (Node node in cluster.Nodes)
        {
            var settings = (JsonObject)JsonNode.Parse(await File.ReadAllTextAsync(node.ConfigurationFile, Token))!;
            foreach ((string key, _) in settings.Where(each => !BrokerSettings.IsDeploymentKey(each.Key)).ToList())
                settings.Remove(key);
            await File.WriteAllTextAsync(node.ConfigurationFile, settings.ToJsonString(), Token);
            node.Wrap(["env", "BROKER__CONNECTIONS_MAX_REAUTH_MS=0", .. variables]);
        }

        await cluster.BootstrapAsync(Token).WaitAsync(ChildProcess.Limit, Token);
    }

    private static async Task CopyFileAsync(NodeCluster cluster, LinkFilter filter, string copy)
    {
        byte[] content = await File.ReadAllBytesAsync(typeof(BrokerClient).Assembly.Location, Token);
        await using BrokerClient client = BrokerClient.Create(cluster.Connection);
        await client.Admin.CreateTopicAsync(Topic, new() { Partitions = 1, ReplicationFactor = 3 }, Token);
        string[] security = SecurityOf(cluster.Connection);
        using var upload = new FileUpload(null, cluster.Bootstrap, Topic, content, security);
        await ProgressAsync(client, upload);

        // The worst link to lose is the one between the partition's leader and the metadata leader.
        int controller = (await client.Quorum.DescribeAsync(Token)).Leader.Value;
        int cut = await LeaderAsync(client) is var leader && leader != controller ? leader : (controller % 3) + 1;
        await filter.BreakAsync(LinkFault.Drop, [new(controller, cut), new(cut, controller)]);
        await Task.Delay(Hold, Token);
        await ProgressAsync(client, upload);

        await cluster[cut].StopAsync();
        await cluster[cut].StartAsync();
        await cluster.WaitReadyAsync(cluster[cut], Token).WaitAsync(ChildProcess.Limit, Token);
        await ProgressAsync(client, upload);

        Node killed = cluster[await LeaderAsync(client)];
        await killed.KillAsync();
        await killed.StartAsync();
        await ProgressAsync(client, upload);

        await upload.CompleteAsync();
        string[] download = ["-CEeq", "-m30", "-b", cluster.Bootstrap, "-t", Topic, "-f", "%s", .. security];
        await ChildProcess.RunAsync("sh", ["-c", """kcat "$@" >"$0";""", copy, .. download]);
        Assert.Equal(content, await File.ReadAllBytesAsync(copy, Token));

        await filter.AssertBrokenAsync();
        await filter.HealAsync();
        await Outcome.UntilAsync("the cluster is healthy again", async () =>
            await ClusterHealthCheck.RunAsync(client, Token) is { Severity: not HealthSeverity.Note } report
                ? string.Join("; ", report.Findings)
                : null);
    }

    private static string[] SecurityOf(ClientOptions connection) =>
    [
        "-Xsecurity.protocol=SASL_SSL", $"-Xssl.ca.location={connection.Tls!.CaFile}", "-Xsasl.mechanism=SCRAM-SHA-256",
        $"-Xsasl.username={connection.Sasl!.Username}", $"-Xsasl.password={connection.Sasl.Password}",
    ];

    // Waits until a record that the producer has not been given yet is committed.
    private static Task ProgressAsync(BrokerClient client, FileUpload upload)
    {
        int written = upload.Records;
        return Outcome.UntilAsync($"offset {written} is committed", async () =>
            (await client.Partitions.ListOffsetsAsync([Partition], StartPosition.Latest, token: Token))[Partition]
                is var end && end.Value > written ? null : $"the log ends at {end}");
    }

    private static async Task<int> LeaderAsync(BrokerClient client)
    {
        BrokerId leader = BrokerId.None;
        await Outcome.UntilAsync("the partition has a leader", async () =>
            (leader = (await client.Admin.DescribePartitionAsync(Partition, Token)).Leader) == BrokerId.None
                ? "it has none"
                : null);
        return leader.Value;
    }
}
