using System.Net.Sockets;
using System.Security.Cryptography;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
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
    private const int IsFrozen = 2710;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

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
        await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(lost[0], 2));

        Wipe(lost);
        await RunAsync([survivor, .. lost]);
        await UntilRestoredAsync(cluster);
        await survivor.KillAsync();
        await ProduceAsync(cluster, "c");
        await AssertRecordsAsync(cluster, "abc");
    }

    [Fact]
    public async Task Each_recovery_skips_offsets_in_the_partitions_that_may_have_lost_records()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest survivor = cluster.Nodes[0];
        await cluster.CreateTopicAsync("single", partitions: 3, replicas: 1, minInSync: 1);
        await ProduceAsync(cluster, "a");
        await NodeCluster.UntilAsync(
            () => cluster.Topic("single")!.Partitions.All(each => each.Leader != BrokerId.None), "all have leaders");
        TopicImage single = cluster.Topic("single")!;
        await survivor.StopAsync();
        await KillAsync(cluster.Nodes);

        await AcceptAsync(survivor, 1);
        await RunAsync(survivor);
        await AssertNextOffsetAsync("b", OffsetFloor.Step);
        ClusterImage image = survivor.Current!.Cluster!.Image;
        Assert.Equal(
            single.Partitions.Select(each => each.Replicas[0] == survivor.Id ? 0 : OffsetFloor.Step),
            single.Partitions.Select((_, i) => image.GapsOf(new PartitionId(single.Id, i)).End));

        Wipe(cluster.Nodes.Skip(1));
        await RunAsync([.. cluster.Nodes]);
        await UntilRestoredAsync(cluster);
        await KillAsync(cluster.Nodes);
        await AcceptAsync(survivor, 1);
        await RunAsync(survivor);
        await AssertNextOffsetAsync("c", 2 * OffsetFloor.Step);
        await AssertRecordsAsync(cluster, "abc");

        async Task AssertNextOffsetAsync(string name, long floor)
        {
            await ProduceAsync(cluster, name);
            using var client = new TopicClient(cluster, Topic);
            Assert.Equal($"{name} 0", (await client.ReadAllAsync(floor))[0]);
            Assert.Equal($"{name} 0", (await client.ReadAllAsync(floor - OffsetFloor.Step + 500))[0]);
        }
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
            await RecoverAsync(all[0]);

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

        await ListenAsync(recent, lagging);

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => RecoverAsync(lagging, 3));
        Assert.Matches(@"cannot account for broker 4 \(.*--lost 3,4", refused.Message);
        RecoveryProposal plan = await RecoverAsync(lagging, 3, 4);

        Assert.Equal(recent.Id, plan.Metadata!.Broker);
        Assert.Equal(Ids(1, 2), plan.Partitions.Single(each => each.Topic == Topic).Surviving);
        Assert.Contains(plan.Partitions, each => each.Topic == "later");
        Assert.All([recent, lagging], node => Assert.True(node.Current!.IsReady));
        await ProduceAsync(cluster, "c");
        await AssertRecordsAsync(cluster, "abc");
        await cluster.UntilInSyncAsync(Topic, 2);
        Assert.NotNull(lagging.Current!.Cluster!.Image.FindTopic("later"));

        // A repeated command recovers nothing again.
        Assert.Null((await RecoverAsync(recent, 3, 4)).Metadata);
        Assert.Equal(plan.Request.Cluster, recent.Current!.Cluster!.Image.ClusterId);
    }

    [Theory]
    [InlineData("--peer.secret=right-0123456789abcdef")]
    [InlineData("--peer.secret=right-0123456789abcdef", "--peer.secret.migration=true")]
    public async Task Secured_survivors_that_serve_are_recovered_twice(params string[] settings)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(4, settings);
        await cluster.CreateTopicAsync(Topic, partitions: 1, replicas: 4, minInSync: 1);
        await ProduceAsync(cluster, "a");

        await KillAsync(cluster.Nodes.Skip(2));
        await RecoverAsync(cluster.Nodes[1], 3, 4);
        await ProduceAsync(cluster, "b");
        await cluster.Nodes[1].KillAsync();
        await RecoverAsync(cluster.Nodes[0], 2, 3, 4);

        await AssertRecordsAsync(cluster, "ab");
    }

    [Fact]
    public async Task Survivors_resume_if_the_plan_has_changed_since_it_was_read()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest[] survivors = [.. cluster.Nodes.Take(2)];
        await cluster.CreateTopicAsync("single", partitions: 3, replicas: 1, minInSync: 1);
        await ProduceAsync(cluster, "a");
        await cluster.Nodes[2].KillAsync();
        ClusterId before = survivors[0].Current!.Cluster!.Image.ClusterId;
        using ClusterRecovery recovery = Open(survivors[0]);
        RecoveryProposal plan = await recovery.PlanAsync(new() { Lost = Ids(3) }, Token);
        Assert.Single(plan.Partitions, each => each.Source == PartitionSource.None);

        await cluster.CreateTopicAsync("later", partitions: 1, replicas: 2, minInSync: 1);
        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => recovery.ConfirmAsync(plan, Token));

        Assert.Contains("have resumed: 1, 2", refused.Message);
        await RunAsync(survivors);
        await ProduceAsync(cluster, "b");
        await AssertRecordsAsync(cluster, "ab");
        Assert.All(survivors, node => Assert.Equal(before, node.Current!.Cluster!.Image.ClusterId));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_repeated_command_finishes_an_interrupted_one(bool isFirstConfirmed, bool isSecondStopped)
    {
        await using NodeCluster cluster = await StartAsync(4);
        (NodeUnderTest first, NodeUnderTest second) = (cluster.Nodes[0], cluster.Nodes[1]);
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes.Skip(2));
        RecoveryProposal plan = await FreezeAsync(first, 3, 4);
        if (isFirstConfirmed)
            await SendAsync(first, new(RecoveryStep.Confirm, plan.Request, plan.Hash));
        await KillAsync([first, second]);
        await ListenAsync(isSecondStopped ? [first] : [first, second]);

        Assert.Equal(plan.Hash, (await RecoverAsync(second, 3, 4)).Hash);

        await RunAsync(first, second);
        Assert.Equal(plan.Request.Cluster, second.Current!.Cluster!.Image.ClusterId);
        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task A_confirmed_survivor_recovers_alone_if_the_other_is_lost_too()
    {
        await using NodeCluster cluster = await StartAsync(4);
        NodeUnderTest first = cluster.Nodes[0];
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes.Skip(2));
        RecoveryProposal plan = await FreezeAsync(first, 3, 4);
        await cluster.Nodes[1].KillAsync();
        await SendAsync(first, new(RecoveryStep.Confirm, plan.Request, plan.Hash));
        using (ClusterRecovery recovery = Open(first))
            await Assert.ThrowsAsync<RefusedByClusterException>(() => recovery.CancelAsync(Token));

        await RecoverAsync(first, 2, 3, 4);

        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task A_frozen_survivor_says_so_until_the_recovery_is_cancelled()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest node = cluster.Nodes[0];
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes.Skip(1));
        await FreezeAsync(node, 2, 3);
        await NodeCluster.UntilAsync(() => cluster.Log.Count(IsFrozen) > 0, "it logs that it is frozen");
        Assert.Contains("--cancel", node.Current!.NotReadyReason);
        await RunAsync(cluster.Nodes[1], cluster.Nodes[2]);
        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => RecoverAsync(node, 2, 3));
        Assert.Matches("still running with their data: 2, 3.*--cancel", refused.Message);

        using (ClusterRecovery recovery = Open(node))
            Assert.Equal(Ids(1), await recovery.CancelAsync(Token));

        await RunAsync([.. cluster.Nodes]);
        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task Brokers_that_were_frozen_while_stopped_elect_no_leader_before_their_recovery()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest[] all = [.. cluster.Nodes];
        await ProduceAsync(cluster, "a");
        await Assert.ThrowsAsync<RefusedByClusterException>(() => FreezeStoppedAsync(all[0]));
        await KillAsync(all);

        await Task.WhenAll(all.Select(FreezeStoppedAsync));
        await ListenAsync(all);
        await NodeCluster.UntilAsync(() => cluster.Log.Count(IsFrozen) >= all.Length, "all are frozen");
        RecoveryProposal plan = await RecoverAsync(all[0]);

        Assert.Equal(Ids(1, 2, 3), plan.Request.Survivors);
        Assert.All(all, node => Assert.Equal(plan.Request.Cluster, node.Current!.Cluster!.Image.ClusterId));
        await AssertRecordsAsync(cluster, "a");

        static async Task FreezeStoppedAsync(NodeUnderTest node)
        {
            using ClusterRecovery recovery = Open(node);
            await recovery.FreezeStoppedAsync(Token);
        }
    }

    [Fact]
    public async Task A_cluster_that_serves_is_not_recovered()
    {
        await using NodeCluster cluster = await StartAsync(3);
        await cluster.Nodes[2].KillAsync();

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => RecoverAsync(cluster.Nodes[0], 3));

        Assert.Contains("nothing needs one", refused.Message);
        Assert.Equal(0, cluster.Log.Count(IsFrozen));
    }

    [Fact]
    public async Task A_recovered_broker_blocks_another_recovery_of_its_old_cluster()
    {
        await using NodeCluster cluster = await StartAsync(3);
        (NodeUnderTest running, NodeUnderTest next) = (cluster.Nodes[0], cluster.Nodes[1]);
        await ProduceAsync(cluster, "a");
        await next.StopAsync();
        await KillAsync(cluster.Nodes);
        await AcceptAsync(running, 1);
        await RunAsync(running);
        string[] before = Fingerprint(next);

        var alone = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(next, 2));
        var both = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(next, 1, 2));

        Assert.All([alone, both], each => Assert.Contains("another recovery of this cluster: 1.", each.Message));
        Assert.Equal(before, Fingerprint(next));
    }

    [Fact]
    public async Task A_recovery_that_an_older_release_has_accepted_on_one_of_two_survivors_is_finished()
    {
        await using NodeCluster cluster = await StartAsync(3);
        (NodeUnderTest first, NodeUnderTest second) = (cluster.Nodes[0], cluster.Nodes[1]);
        await ProduceAsync(cluster, "a");
        ClusterId old = first.Current!.Cluster!.Image.ClusterId;
        await KillAsync(cluster.Nodes);
        RecoveryRequest request = new(ClusterLineage.Successor(old, Ids(1, 2)), [.. Ids(1, 2)]);
        using var files = new PosixFileSystem();
        new RecoveryFiles(files, first.Options.DataDirectory)
            .Write(RecoveryFiles.Pending, RecoveryCodec.Encode(request));
        await ListenAsync(first);
        await AssertFencedAsync([second]);

        await RecoverAsync(second, 3);

        await RunAsync(first, second);
        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task A_broker_of_an_older_release_blocks_a_recovery()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest old = cluster.Nodes[1];
        PeerIdentity identity = new(
            old.Current!.Cluster!.Image.ClusterId, old.Id, Incarnation.New(new(1)), ProcessIncarnation.New(new(1)));
        await KillAsync(cluster.Nodes);
        await using IPeerListener listener = new TcpPeerNetwork().Listen(old.Options.PeerBind);

        Task accepting = AcceptAsync(cluster.Nodes[0], 1);
        await using IPeerConnection connection = (await listener.AcceptAsync(Token))!;
        var frames = new HandshakeFrames(connection, new PeerFramePool(), Token);
        await frames.ReceiveAsync();
        byte[] welcome = Handshake.WriteWelcome(new(identity, PeerVersions.First, "unknown peer lane 6"));
        await frames.SendAsync(PeerFrameKind.Welcome, welcome, []);

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => accepting);
        Assert.Matches("broker 2 at .* runs release 1.4.0", refused.Message);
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

        await ListenAsync(observer, lagging);
        await RecoverAsync(lagging, 3, 4);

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

        RecoveryProposal plan = await RecoverAsync(cluster.Nodes[0]);

        Assert.Equal(Ids(2, 3), plan.Empty);
        await UntilRestoredAsync(cluster);
        await AssertRecordsAsync(cluster, "a");
    }

    [Fact]
    public async Task Empty_voters_join_a_survivor_that_their_configuration_lacks()
    {
        await using NodeCluster cluster = await StartAsync(3);
        (NodeUnderTest survivor, NodeUnderTest[] lost) = (cluster.Nodes[0], [.. cluster.Nodes.Skip(1)]);
        await KillAsync(lost);
        Wipe(lost);
        RecoveryProposal plan = await RecoverAsync(survivor, 2, 3);

        foreach (NodeUnderTest node in lost)
        {
            node.Set("metadata.voters", string.Join(',', lost.Select(each => $"{each.Id}@{each.Options.PeerBind}")));
            node.AwaitsExistingCluster = true;
        }

        await RunAsync(lost);
        Assert.All(lost, node => Assert.Equal(plan.Request.Cluster, node.Current!.Cluster!.Image.ClusterId));
    }

    [Fact]
    public async Task A_plan_or_a_refusal_changes_nothing()
    {
        await using NodeCluster cluster = await StartAsync(3);
        NodeUnderTest node = cluster.Nodes[0];
        await ProduceAsync(cluster, "a");
        await KillAsync(cluster.Nodes);
        string[] before = Fingerprint(node);

        using (ClusterRecovery recovery = Open(node))
        {
            RecoveryProposal plan = await recovery.PlanAsync(new() { Survivors = Ids(1) }, Token);
            Assert.Equal(Ids(2, 3), plan.Lost);
            Assert.Equal([node.Id], Assert.Single(plan.Partitions).Surviving);
        }

        await Assert.ThrowsAsync<ArgumentException>(() => AcceptAsync(node, 2));
        await Assert.ThrowsAsync<ArgumentException>(() => AcceptAsync(node, 1, 9));
        var stopped = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(node, 1, 2));
        Assert.Contains("Start every broker that still has its data", stopped.Message);
        await RunAsync(cluster.Nodes[1], cluster.Nodes[2]);
        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(() => AcceptAsync(node, 1));
        Assert.Contains("still running with their data: 2, 3", refused.Message);
        Assert.Equal(before, Fingerprint(node));
    }

    [Theory]
    [InlineData("wrong-0123456789abcdef", true)]
    [InlineData(null, true)]
    [InlineData(null, false)]
    public async Task A_wrong_peer_secret_does_not_make_running_brokers_seem_lost(string? secret, bool isStopped)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3, "--peer.secret=right-0123456789abcdef");
        NodeUnderTest node = cluster.Nodes[0];
        if (isStopped)
            await node.KillAsync();
        using ClusterRecovery recovery =
            Open(node.Options with { Security = new() { PeerSecrets = secret is null ? [] : [secret] } });

        var refused = await Assert.ThrowsAsync<RefusedByClusterException>(
            () => recovery.PlanAsync(new() { Survivors = [node.Id] }, Token));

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

    private static BrokerId[] Ids(params int[] ids) => [.. ids.Select(id => new BrokerId(id))];

    private static BrokerEnvironment NewEnvironment() =>
        BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance);

    private static ClusterRecovery Open(NodeUnderTest node) => Open(node.Options);

    private static ClusterRecovery Open(BrokerOptions options) => new(options, NewEnvironment());

    private static Task<RecoveryProposal> AcceptAsync(NodeUnderTest node, params int[] survivors) =>
        RecoverAsync(node, new BrokerRoll { Survivors = Ids(survivors) });

    private static Task<RecoveryProposal> RecoverAsync(NodeUnderTest node, params int[] lost) =>
        RecoverAsync(node, new BrokerRoll { Lost = Ids(lost) });

    private static async Task<RecoveryProposal> RecoverAsync(NodeUnderTest node, BrokerRoll roll)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(TimeSpan.FromMinutes(2));
        using var recovery = new ClusterRecovery(node.Options, NewEnvironment())
        {
            Progress = text => TestContext.Current.TestOutputHelper?.WriteLine(text),
        };
        RecoveryProposal plan = await recovery.PlanAsync(roll, limit.Token);
        await recovery.ConfirmAsync(plan, limit.Token);
        return plan;
    }

    /// <summary>Does what a command has done that is killed before it confirms.</summary>
    private static async Task<RecoveryProposal> FreezeAsync(NodeUnderTest node, params int[] lost)
    {
        using ClusterRecovery recovery = Open(node);
        RecoveryProposal plan = await recovery.PlanAsync(new() { Lost = Ids(lost) }, Token);
        foreach (BrokerId survivor in plan.Request.Survivors)
            await SendAsync(node, new(RecoveryStep.Freeze, plan.Request, plan.Hash), survivor);
        return plan;
    }

    private static async Task SendAsync(NodeUnderTest node, RecoveryOrder order, BrokerId? to = null)
    {
        using SurvivorClient client = await SurvivorClient.OpenAsync(node.Options, NewEnvironment(), Token);
        await client.SurveyAsync(Token);
        while ((await client.SendAsync(to ?? node.Id, order, Token)).Report?.State.IsChangedBy(order) != false)
            await Task.Delay(20, Token);
    }

    /// <summary>Starts brokers that cannot become ready, and waits for their peer ports.</summary>
    private static async Task ListenAsync(params NodeUnderTest[] nodes)
    {
        foreach (NodeUnderTest node in nodes)
        {
            node.Start();
            await NodeCluster.UntilAsync(() => Listens(node.Options.PeerBind), "the peer port is open");
        }

        static bool Listens(HostAndPort address)
        {
            using var client = new TcpClient();
            return Record.Exception(() => client.Connect(address.Host, address.Port)) is null;
        }
    }

    private static async Task RunAsync(params NodeUnderTest[] nodes)
    {
        foreach (NodeUnderTest node in nodes.Where(node => !node.IsUp))
            node.Start();
        await NodeCluster.UntilAsync(() => nodes.All(node => node.Current!.IsReady || !node.IsUp), "brokers are ready");
        Assert.All(nodes, node => Assert.Null(node.Failure));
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
