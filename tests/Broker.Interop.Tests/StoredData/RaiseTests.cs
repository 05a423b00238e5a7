using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Metadata;
using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;
using Xunit;
using static Broker.Interop.Tests.StoredData.StoredCluster;

namespace Broker.Interop.Tests.StoredData;

/// <summary>Brokers are killed while they raise old data to <see cref="FeatureLevel.Floor"/>.</summary>
public sealed class RaiseTests
{
    private const string Elected = "Elected metadata leader";

    /// <summary>The steps, each as the lines of which any shows that a broker has reached it.</summary>
    private static readonly string[][] Steps =
    [
        ["The metadata is at feature level"],
        ["Joined the metadata quorum"],
        [Elected],
        ["Raised the cluster", "is ready"],
        ["is ready"],
    ];

    public static TheoryData<string> Releases =>
        [.. Recording.Releases.Where(release => Recording.LevelOf(release) < FeatureLevel.Floor)];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_data_is_whole_after_a_kill_at_every_step(string release)
    {
        using Recording recording = await Recording.UnpackAsync(release);
        await using StoredCluster cluster = await CreateOnDataAsync(recording);
        IReadOnlyList<BrokerProcess> brokers = cluster.Processes.Brokers;

        // Only the old leader's log can win among these two, so the recorded contents include its tail.
        BrokerProcess[] first = [brokers[recording.Ending.Leader - 1], brokers[recording.Ending.Follower - 1]];
        foreach (string[] lines in Steps)
        {
            await StartUntilAsync(first, lines);
            await Task.WhenAll(first.Select(broker => broker.KillAsync()));
        }

        await cluster.StartAsync(brokers.Select(broker => broker.Id));
        await AssertRaisedAsync(cluster);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_uncommitted_raise_is_committed_or_replaced(bool restartsLeaderFirst)
    {
        using Recording recording = await Recording.UnpackAsync("1.0.0");
        await using StoredCluster cluster = await CreateOnDataAsync(recording, Slowly);
        ProcessCluster processes = cluster.Processes;
        BrokerProcess leader = processes.Broker(recording.Ending.Leader);
        BrokerProcess follower = processes.Broker(recording.Ending.Follower);
        BrokerProcess third = processes.Brokers.Except([leader, follower]).Single();

        // The leader holds the raise back for as long as the third broker seems to run an old release.
        await StartUntilAsync([leader], ["Joined the metadata quorum"]);
        await GreetAsThirdAsync(PeerVersions.First);
        follower.Start();
        await UntilAsync("the follower to store the tail of its elected leader", async () =>
        {
            await GreetAsThirdAsync(PeerVersions.First);
            return leader.Printed.Contains(Elected) && MetadataTail.IsIn(processes.DataOf(follower.Id));
        });
        await ChildProcess.RunAsync("kill", ["-STOP", $"{follower.ProcessId}"]);
        await GreetAsThirdAsync(PeerVersions.Newest);

        await UntilAsync("the leader to append the raise", () => Task.FromResult(HasRaise(leader)));
        await Task.WhenAll(leader.KillAsync(), follower.KillAsync());
        Assert.Equal([leader], processes.Brokers.Where(HasRaise));

        BrokerProcess last = restartsLeaderFirst ? follower : leader;
        await cluster.StartAsync(processes.Brokers.Except([last]).Select(broker => broker.Id));
        await cluster.StartAsync([last.Id]);

        Assert.Equal(!restartsLeaderFirst, processes.Brokers.Any(each => each.Printed.Contains("Raised the cluster")));
        await AssertRaisedAsync(cluster);

        async Task GreetAsThirdAsync(int version)
        {
            JsonNode settings = JsonNode.Parse(File.ReadAllText($"{processes.DataOf(leader.Id)}.json"))!;
            Assert.True(HostAndPort.TryParse($"{settings["peer"]!["bind"]}", out HostAndPort address));
            await using IPeerConnection connection = await new TcpPeerNetwork().ConnectAsync(address, Token);
            var frames = new HandshakeFrames(connection, new PeerFramePool(), Token);
            PeerIdentity peer = new(ClusterId.Empty, new(third.Id), default, default);
            Handshake.Hello hello = new(peer, new(leader.Id), PeerLane.Bulk, version, version);
            await frames.SendAsync(PeerFrameKind.Hello, Handshake.WriteHello(hello), []);
            await frames.ReceiveAsync();
        }

        bool HasRaise(BrokerProcess broker)
        {
            using var files = new PosixFileSystem();
            string log = DataDirectory.MetadataPathIn(processes.DataOf(broker.Id));
            return new MetadataStore(files, TimeProvider.System).ReadLevel(log) == FeatureLevel.Floor;
        }

        // The leader must outlast its frozen follower.
        static void Slowly(JsonObject settings)
        {
            settings["metadata.election.min.ms"] = 3000;
            settings["metadata.election.max.ms"] = 4000;
        }
    }

    /// <summary>Starts the brokers, and returns as soon as one of them has logged one of the lines.</summary>
    private static async Task StartUntilAsync(BrokerProcess[] brokers, string[] lines)
    {
        int[] before = [.. brokers.Select(broker => broker.Printed.Length)];
        Array.ForEach(brokers, broker => broker.Start());
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(ChildProcess.Limit);
        while (!brokers.Zip(before, (broker, skipped) => broker.Printed[skipped..]).Any(log => lines.Any(log.Contains)))
            await Task.Delay(2, limit.Token);
    }

    private static async Task AssertRaisedAsync(StoredCluster cluster)
    {
        await cluster.Processes.RunAsync("cluster", "health", "--watch");
        Assert.Equal(FeatureLevel.Floor, (await cluster.Client.Features.DescribeAsync(Token)).Level);
        await cluster.AssertContentsAsync();
        await cluster.AssertIntactAsync();
    }
}
