using System.Security.Cryptography;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Copies;
using Broker.Server.Recovery;
using Broker.Server.Tests.Node;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>Whole brokers after the permanent loss of a majority.</summary>
public sealed class ClusterRecoveryTests
{
    private const string Topic = "orders";

    [Fact]
    public async Task One_survivor_serves_its_data_fences_old_disks_and_grows_back()
    {
        await using NodeCluster cluster = await StartAsync(3);
        (NodeUnderTest survivor, NodeUnderTest[] lost) = (cluster.Nodes[0], [.. cluster.Nodes.Skip(1)]);
        await cluster.CreateTopicAsync("single", partitions: 3, replicas: 1, minInSync: 1);
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes);

        await AcceptAsync(survivor, 1);
        await AcceptAsync(survivor, 1);
        await RunAsync(survivor);
        await ProduceAsync(cluster, "b");
        await NodeCluster.UntilAsync(
            () => cluster.Topic("single")!.Partitions.All(each => each.Leader == survivor.Id), "empty partitions run");

        await AssertFencedAsync(lost);
        await survivor.KillAsync();
        await AssertFencedAsync(lost);
        Assert.Throws<RefusedByClusterException>(() => Open(lost[0], 2));

        Wipe(lost);
        await RunAsync([survivor, .. lost]);
        await UntilRestoredAsync(cluster);
        await survivor.KillAsync();
        await ProduceAsync(cluster, "c");
        await AssertRecordsAsync(cluster, "abc");
    }

    [Fact]
    public Task A_restored_voter_rejoins_by_itself() =>
        Restored_voters_abstain_and_a_majority_of_them_needs_a_recovery(brokers: 3, count: 1);

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(3, 2)]
    [InlineData(2, 1)]
    public async Task Restored_voters_abstain_and_a_majority_of_them_needs_a_recovery(int brokers, int count)
    {
        const int RolledBack = 2340;
        await using NodeCluster cluster = await StartAsync(brokers);
        NodeUnderTest[] all = [.. cluster.Nodes], restored = all[^count..];
        await ProduceAsync(cluster, "a");
        await KillAsync(restored);

        // Includes empty ones: a follower may have been killed before it wrote a file under topics/.
        string[] directories = [.. restored.SelectMany(
            node => Directory.GetDirectories(node.Options.DataDirectory, "*", SearchOption.AllDirectories))];
        var snapshots = restored
            .SelectMany(node => Directory.GetFiles(node.Options.DataDirectory, "*", SearchOption.AllDirectories))
            .Where(path => Path.GetFileName(path) != "reserve").ToDictionary(path => path, File.ReadAllBytes);
        await RunAsync(all);
        await ProduceAsync(cluster, "b");
        await all[0].StopAsync();
        await KillAsync(all);
        Wipe(restored);
        foreach (string directory in directories)
            Directory.CreateDirectory(directory);
        foreach ((string path, byte[] bytes) in snapshots)
            await File.WriteAllBytesAsync(path, bytes, TestContext.Current.CancellationToken);

        all[0].Start();
        foreach (NodeUnderTest node in restored.Where(_ => brokers > 2))
        {
            node.Start();
            await NodeCluster.UntilAsync(
                () => !node.IsUp || node.Current!.NotReadyReason?.Contains("has no vote") == true,
                "the rollback is detected");
            Assert.True(node.IsUp, $"The restored broker stopped: {node.Failure}");
            Assert.False(Directory.Exists(Path.Combine(node.Options.DataDirectory, "metadata")));
        }

        if (count > 1)
        {
            await KillAsync(all);
            foreach (NodeUnderTest node in all)
                await AcceptAsync(node, 1, 2, 3);
        }

        await RunAsync(all);
        await NodeCluster.UntilAsync(() => all.All(node => node.Current!.IsCaughtUp), "all brokers vote again");
        Assert.Equal(count, cluster.Log.Count(RolledBack));
        await ProduceAsync(cluster, "c");
        await AssertRecordsAsync(cluster, "abc");
    }

    [Fact]
    public async Task Several_survivors_keep_the_most_recent_metadata_and_log()
    {
        await using NodeCluster cluster = await StartAsync(4);
        (NodeUnderTest recent, NodeUnderTest lagging) = (cluster.Nodes[0], cluster.Nodes[1]);
        await ProduceAsync(cluster, "a");
        await lagging.StopAsync();
        await cluster.CreateTopicAsync("later", partitions: 1, replicas: 3, minInSync: 1);
        await ProduceAsync(cluster, "b");
        await KillAsync(cluster.Nodes);

        await AcceptAsync(lagging, 2, 3);
        await AcceptAsync(lagging, 2, 1);
        await StartUntilWaitingAsync(cluster, lagging);
        await AcceptAsync(recent, 1, 2);
        await RunAsync(recent, lagging);

        await ProduceAsync(cluster, "c");
        await AssertRecordsAsync(cluster, "abc");
        await cluster.UntilInSyncAsync(Topic, 2);
        Assert.NotNull(lagging.Current!.Cluster!.Image.FindTopic("later"));
    }

    [Theory]
    [InlineData("--peer.secret=right-0123456789abcdef")]
    [InlineData("--peer.secret=right-0123456789abcdef", "--peer.secret.migration=true")]
    public async Task A_secured_survivor_that_already_waits_does_not_block_the_next(params string[] settings)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3, settings);
        await KillAsync(cluster.Nodes);
        await AcceptAsync(cluster.Nodes[0], 1, 2);
        await StartUntilWaitingAsync(cluster, cluster.Nodes[0]);

        await AcceptAsync(cluster.Nodes[1], 1, 2);
        await AcceptAsync(cluster.Nodes[1], 1, 2);

        await RunAsync(cluster.Nodes[0], cluster.Nodes[1]);
    }

    [Theory]
    [InlineData(new[] { 1, 2 }, new[] { 2 })]
    [InlineData(new[] { 1, 2, 3 }, new[] { 1, 2 })]
    [InlineData(new[] { 1 }, new[] { 2 })]
    [InlineData(new[] { 1 }, new[] { 1, 2 })]
    public async Task A_running_survivor_blocks_a_recovery_with_another_list(int[] first, int[] second)
    {
        await using NodeCluster cluster = await StartAsync(3);
        (NodeUnderTest running, NodeUnderTest next) = (cluster.Nodes[0], cluster.Nodes[1]);
        await ProduceAsync(cluster, "a");
        await next.StopAsync();
        await KillAsync(cluster.Nodes);
        await AcceptAsync(running, first);
        await (first.Length > 1 ? StartUntilWaitingAsync(cluster, running) : RunAsync(running));
        string[] before = Fingerprint(next);

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(next, second));

        Assert.Contains("belong to another recovery of this cluster: 1.", refused.Message);
        Assert.Equal(before, Fingerprint(next));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_broker_that_is_still_starting_blocks_a_recovery_only_if_it_has_its_data(bool hasData)
    {
        await using NodeCluster cluster = await StartAsync(3);
        (NodeUnderTest survivor, NodeUnderTest other) = (cluster.Nodes[0], cluster.Nodes[1]);
        ClusterImage image = other.Current!.Cluster!.Image;
        await NodeCluster.UntilAsync(
            () => survivor.Current!.Cluster!.Image.Index >= image.Index, "the survivor knows the other broker");
        await survivor.StopAsync();
        await KillAsync(cluster.Nodes);

        // The peer port of a broker that has not opened its metadata log yet.
        var random = new Random(1);
        Incarnation disk = hasData ? image.Brokers[other.Id].Incarnation : Incarnation.New(random);
        await using var starting = new PeerMesh(
            new(image.ClusterId, other.Id, disk, ProcessIncarnation.New(random)),
            PeerMeshOptions.Default,
            new(new TcpPeerNetwork(), TimeProvider.System, random, NullLoggerFactory.Instance));
        starting.Start(other.Options.PeerBind);

        Exception? refusal = await Record.ExceptionAsync(() => AcceptAsync(survivor, 1));

        if (hasData)
            Assert.Contains("still running with their data: 2.", refusal?.Message);
        else
            Assert.Null(refusal);
    }

    [Fact]
    public async Task An_observers_copy_is_used_beside_a_lagging_voter()
    {
        await using NodeCluster cluster = await StartAsync(4);
        (NodeUnderTest observer, NodeUnderTest lagging) = (cluster.Nodes[0], cluster.Nodes[1]);
        await RemoveVoterAsync(observer);
        await lagging.StopAsync();
        await cluster.CreateTopicAsync("later", partitions: 1, replicas: 3, minInSync: 1);
        await ProduceAsync(cluster, "a");
        await observer.StopAsync();
        await KillAsync(cluster.Nodes);

        await AcceptAsync(observer, 1, 2);
        await AcceptAsync(lagging, 1, 2);
        await RunAsync(observer, lagging);

        Assert.NotNull(lagging.Current!.Cluster!.Image.FindTopic("later"));
        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task A_log_shows_that_it_includes_the_copy_even_without_its_commit_index()
    {
        await using NodeCluster cluster = await StartAsync(1);
        NodeUnderTest node = cluster.Nodes[0];
        await node.StopAsync();
        using var files = new PosixFileSystem();
        ClusterImage copy = new ImageCopyFile(files, node.Options.DataDirectory).Read()!.Value.Image;
        string directory = Path.Combine(node.Options.DataDirectory, "metadata");
        var store = new MetadataQuorum.MetadataStore(files, TimeProvider.System);
        Assert.True(store.Read(directory).Includes(copy));

        File.Delete(Path.Combine(directory, "promises"));

        Assert.True(store.Read(directory).Includes(copy));
        Assert.False(store.Read(directory).Includes(copy with { NextProducerId = 7 }));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Replacements_that_were_started_before_the_recovery_join_the_recovered_cluster()
    {
        await using NodeCluster cluster = await StartAsync(3);
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes);
        Wipe(cluster.Nodes.Skip(1));
        foreach (NodeUnderTest node in cluster.Nodes)
            node.Start();
        await NodeCluster.UntilAsync(
            () => cluster.Nodes.All(node => node.Current!.Cluster?.Image.FindTopic(Topic) is not null), "all follow");
        await cluster.Nodes[0].KillAsync();

        await AcceptAsync(cluster.Nodes[0], 1);
        await RunAsync([.. cluster.Nodes]);

        await UntilRestoredAsync(cluster);
        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task A_plan_or_a_refusal_changes_nothing()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest node = cluster.Nodes[0];
        await ProduceAsync(cluster, "a");
        Assert.Contains("is running", Assert.Throws<DataDirectoryException>(() => Open(node, 1)).Message);
        await node.KillAsync();
        string[] before = Fingerprint(node);

        using (ClusterRecovery recovery = Open(node, 1))
        {
            Assert.Equal([new BrokerId(2), new BrokerId(3)], recovery.Preview().Lost);
            Assert.Equal([node.Id], Assert.Single(recovery.Preview().Partitions).Surviving);
        }

        Assert.Throws<ArgumentException>(() => Open(node, 2));
        Assert.Throws<ArgumentException>(() => Open(node, 1, 9));
        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(node, 1));
        Assert.Contains("still running with their data: 2, 3", refused.Message);
        Assert.Equal(before, Fingerprint(node));
    }

    [Theory]
    [InlineData("wrong-0123456789abcdef")]
    [InlineData(null)]
    public async Task A_wrong_peer_secret_does_not_make_running_brokers_seem_lost(string? secret)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3, "--peer.secret=right-0123456789abcdef");
        NodeUnderTest node = cluster.Nodes[0];
        await node.KillAsync();
        using var recovery = ClusterRecovery.Open(
            node.Options with { Security = new() { PeerSecrets = secret is null ? [] : [secret] } },
            BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance),
            [node.Id]);

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(
            () => recovery.AcceptAsync(TestContext.Current.CancellationToken));

        Assert.Contains("peer secret", refused.Message);
    }

    [Fact]
    public async Task A_repetition_is_refused_if_the_lost_brokers_have_returned()
    {
        await using NodeCluster cluster = await StartAsync(3);
        await KillAsync(cluster.Nodes);
        await AcceptAsync(cluster.Nodes[0], 1);

        await RunAsync(cluster.Nodes[1], cluster.Nodes[2]);

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(cluster.Nodes[0], 1));
        Assert.Contains("still running with their data: 2, 3", refused.Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interrupted_recovery_resumes_at_the_next_start(bool isVoter)
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest survivor = cluster.Nodes[0];
        if (!isVoter)
            await RemoveVoterAsync(survivor);
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes);

        foreach (string step in new[] { "inventory-1", "meta.json", ".log", "snapshot-", ".founders", "lost-voters" })
        {
            await AcceptAsync(survivor, 1);
            survivor.Start(files => files.FailFlushes(1, step));
            await NodeCluster.UntilAsync(() => !survivor.IsUp, $"the flush of {step} fails");
            Assert.IsType<FlushFailedException>(survivor.Failure);
        }

        await RunAsync(survivor);
        await ProduceAsync(cluster, "b");
        await AssertRecordsAsync(cluster, "ab");
    }

    [Fact]
    public async Task A_survivor_with_corrupt_files_keeps_what_is_readable()
    {
        await using NodeCluster cluster = await StartAsync(1);
        NodeUnderTest node = cluster.Nodes[0];
        await ProduceAsync(cluster, "a");
        string segment = Directory.GetFiles(cluster.DirectoryOf(node, Topic), "*.log").Single();
        await ProduceAsync(cluster, "lost");
        await node.StopAsync();
        byte[] bytes = File.ReadAllBytes(segment);
        bytes[bytes.AsSpan().IndexOf("lost 0"u8)] ^= 1;
        File.WriteAllBytes(segment, bytes);
        File.WriteAllBytes(Path.Combine(node.Options.DataDirectory, "metadata", "checkpoint"), []);

        await AcceptAsync(node, 1);
        await RunAsync(node);
        await ProduceAsync(cluster, "b");
        await node.StopAsync();
        await RunAsync(node);

        await AssertRecordsAsync(cluster, "ab");
    }

    private static async Task<NodeCluster> StartAsync(int brokers)
    {
        NodeCluster cluster = await NodeCluster.StartAsync(
            brokers, "--raft.election.min.ms=600", "--raft.election.max.ms=1200");
        await cluster.CreateTopicAsync(Topic, partitions: 1, replicas: brokers, minInSync: 1);
        return cluster;
    }

    private static async Task RemoveVoterAsync(NodeUnderTest node)
    {
        VoterOutcome outcome = await node.Current!.Services!.Voters!.RemoveAsync(
            node.Id, TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Equal(VoterStatus.Done, outcome.Status);
        await NodeCluster.UntilAsync(
            () => DirectoryContents.IsDeleted(node.Files, Path.Combine(node.Options.DataDirectory, "metadata")),
            "the metadata log is deleted");
    }

    private static ClusterRecovery Open(NodeUnderTest node, params int[] survivors) => ClusterRecovery.Open(
        node.Options,
        BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance),
        survivors.Select(id => new BrokerId(id)));

    private static async Task AcceptAsync(NodeUnderTest node, params int[] survivors)
    {
        using ClusterRecovery recovery = Open(node, survivors);
        await recovery.AcceptAsync(TestContext.Current.CancellationToken);
    }

    private static async Task RunAsync(params NodeUnderTest[] nodes)
    {
        foreach (NodeUnderTest node in nodes.Where(node => !node.IsUp))
            node.Start();
        await NodeCluster.UntilAsync(() => nodes.All(node => node.Current!.IsReady || !node.IsUp), "brokers are ready");
        Assert.All(nodes, node => Assert.Null(node.Failure));
    }

    private static Task StartUntilWaitingAsync(NodeCluster cluster, NodeUnderTest survivor)
    {
        const int RecoveryIsWaiting = 2700;
        survivor.Start();
        return NodeCluster.UntilAsync(() => cluster.Log.Count(RecoveryIsWaiting) > 0, "it waits for the others");
    }

    private static Task KillAsync(IEnumerable<NodeUnderTest> nodes) =>
        Task.WhenAll(nodes.Select(node => node.KillAsync()));

    private static void Wipe(IEnumerable<NodeUnderTest> nodes)
    {
        foreach (NodeUnderTest node in nodes)
            Directory.Delete(node.Options.DataDirectory, recursive: true);
    }

    private static async Task AssertFencedAsync(NodeUnderTest[] nodes)
    {
        foreach (NodeUnderTest node in nodes)
            node.Start();
        await NodeCluster.UntilAsync(() => nodes.All(node => !node.IsUp), "the old disks stop");
        Assert.All(nodes, node => Assert.Contains("is fenced", node.Failure!.Message));
    }

    private static Task UntilRestoredAsync(NodeCluster cluster) => NodeCluster.UntilAsync(
        () =>
        {
            NodeUnderTest survivor = cluster.Nodes[0];
            TopicImage topic = cluster.Topic(Topic)!;
            var files = new RecoveryFiles(survivor.Files, survivor.Options.DataDirectory);
            return topic.Partitions[0] is { Reassignment: null, InSync.Length: 3 }
                && cluster.Nodes.All(node => node.Current!.Counts(new PartitionId(topic.Id, 0)))
                && RecoveryCodec.DecodeBrokers(files.Read(RecoveryFiles.LostVoters)).IsEmpty;
        },
        "three replicas and three voters");

    // Returns when broker 1, a survivor in every test, has stored the records.
    private static async Task ProduceAsync(NodeCluster cluster, string name)
    {
        using var client = new TopicClient(cluster, Topic);
        await client.ProduceAsync(name, 10);
        string directory = cluster.DirectoryOf(cluster.Nodes[0], Topic);
        await NodeCluster.UntilAsync(
            () => !cluster.Nodes[0].IsUp || (Directory.Exists(directory) && Directory.GetFiles(directory, "*.log")
                .Any(path => File.ReadAllText(path).Contains($"{name} 9", StringComparison.Ordinal))),
            "broker 1 has the records");
    }

    private static async Task AssertRecordsAsync(NodeCluster cluster, string names)
    {
        // The producer is not idempotent, so a retry may repeat a record.
        using var client = new TopicClient(cluster, Topic);
        Assert.Equal(
            from name in names from i in Enumerable.Range(0, 10) select $"{name} {i}",
            (await client.ReadAllAsync()).Distinct());
    }

    private static string[] Fingerprint(NodeUnderTest node) =>
        [.. Directory.GetFiles(node.Options.DataDirectory, "*", SearchOption.AllDirectories).Order()
            .Select(path => $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}")];
}
