using Broker.Client;
using Broker.Client.Health;
using Broker.Client.Moving;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Tests.Security;
using Broker.Testing;
using Xunit;
using FeatureLevel = Broker.Metadata.FeatureLevel;

namespace Broker.Server.Tests.Controller.Balancing;

/// <summary>The balancer and maintenance mode on whole brokers, through the SDK.</summary>
public sealed class BalancedClusterTests
{
    private static readonly BrokerId One = new(1);
    private static readonly BrokerId Four = new(4);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_empty_broker_gets_its_share_after_a_pause_and_manual_placements_stay()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options(4, ("balancer.paused", "true")), Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Balancer.SetMaintenanceAsync(Four, true, Token);
        await cluster.CreateTopicAsync("t", 8, Token);
        await client.Balancer.SetMaintenanceAsync(Four, false, Token);
        BrokerId[] manual = [new(3), new(2), One];
        await client.Admin.ReassignAsync("t", 0, manual, Token);

        BalancerStatus preview = null!;
        await UntilAsync(async () => (preview = await client.Balancer.PreviewAsync(Token)).Planned
            .Count(move => move.To.Contains(Four)) == 6);
        Assert.Equal((BalancerState.Paused, 1), (preview.State, preview.PinnedPartitions));
        Assert.Equal([8, 8, 8, 0], preview.Brokers.Select(broker => broker.Replicas));
        Assert.EndsWith("has 8 replicas and broker 4 has 0.", preview.Planned[0].Explanation, StringComparison.Ordinal);
        Assert.Equal(new TopicPartition("t", 0), Assert.Single((await ClusterLayout.ReadAsync(client, Token)).Pinned));

        await client.Balancer.ResumeAsync(Token);
        await UntilAsync(async () => await client.Balancer.DescribeAsync(Token) is { State: BalancerState.Balanced } now
            && now.Brokers.All(broker => broker is { Replicas: 6, Leaders: 2 }));
        Assert.Equal(manual, (await client.Admin.DescribePartitionAsync(new("t", 0), Token)).Replicas);

        await client.Balancer.UnpinAsync("t", Token);
        Assert.Equal(0, (await client.Balancer.DescribeAsync(Token)).PinnedPartitions);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_leaderships_of_a_broker_that_leaves_are_split_evenly(bool isMaintenance)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options(3), Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", 30, Token);
        await UntilAsync(async () => (await PartitionsAsync(client)).All(
            partition => partition.InSync.Count == 3 && partition.Leader == partition.Replicas[0]));

        // A new leader lists its followers in the ISR before they respond. A shutdown skips such a successor.
        foreach (Replica replica in cluster[1].Node.Replicas!.Host.Replicas)
        {
            await UntilAsync(async () => (await replica.ViewAsync(Token))!.Followers
                .All(follower => follower.Progress is { State: ProgressState.Replicate, Abstains: false }));
        }

        await (isMaintenance ? client.Balancer.SetMaintenanceAsync(One, true, Token) : cluster[1].StopAsync());
        IReadOnlyList<PartitionDescription> partitions = [];
        await UntilAsync(async () => (partitions = await PartitionsAsync(client)).All(each => each.Leader > One));
        Assert.InRange(partitions.Count(partition => partition.Leader.Value == 2), 12, 18);
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task A_drain_is_audited_shows_when_stuck_and_outlives_its_client_and_the_metadata_leader()
    {
        using var audit = new AuditLines();
        await using TestCluster cluster =
            await TestCluster.StartAsync(Options(3, ("balancer.paused", "true")) with { Loggers = audit }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", new TopicSettings { Partitions = 3, ReplicationFactor = 1 }, Token);
        TestBroker leader = await cluster.WaitForMetadataLeaderAsync(Token);
        (BrokerId leaving, BrokerId spare) = (new((leader.Id % 3) + 1), new(((leader.Id + 1) % 3) + 1));

        // No move can start under this leader, so the next one must plan from the committed drain.
        await client.Balancer.SetMaintenanceAsync(new(leader.Id), true, Token);
        await client.Balancer.SetMaintenanceAsync(spare, true, Token);
        var stuck = await Assert.ThrowsAsync<NoRoomException>(() => client.Draining.DrainAsync(leaving, token: Token));
        Assert.Contains("resumes by itself", stuck.Message);
        Assert.Contains(audit.Lines, line => line.Contains("StartDrain") && line.Contains($"broker={leaving}"));
        await UntilWarnedAsync(client, "drain_stuck", "a partition has replicas on");

        await leader.KillAsync();
        await cluster.WaitForMetadataLeaderAsync(Token);
        await using BrokerClient next = await cluster.ConnectAsync(Token);
        await next.Balancer.SetMaintenanceAsync(spare, false, Token);
        await UntilAsync(async () => (await PartitionsAsync(next)).All(each => !each.Replicas.Contains(leaving)));
        await UntilAsync(async () => (await ClusterHealthCheck.RunAsync(next, Token)).Warnings
            .All(warning => warning.Condition != "drain_stuck"));
    }

    [Fact]
    public async Task The_balancer_is_switched_off_and_on_and_refuses_invalid_changes()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options(1), Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Balancer.SetEnabledAsync(false, Token);
        Assert.Equal(BalancerState.Disabled, (await client.Balancer.DescribeAsync(Token)).State);
        await client.Balancer.SetEnabledAsync(true, Token);
        Assert.Equal(BalancerState.Balanced, (await client.Balancer.DescribeAsync(Token)).State);

        await RefusedAsync(ErrorCode.InvalidRequest, () => client.Balancer.SetMaintenanceAsync(Four, true, Token));
        await RefusedAsync(ErrorCode.UnknownTopicOrPartition, () => client.Balancer.UnpinAsync("missing", Token));
        await RefusedAsync(ErrorCode.InvalidRequest, () => client.BrokerConfigs.AlterAsync(
            null, new Dictionary<string, string?> { ["broker.maintenance"] = "true" }, [], Token));
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task Moves_to_a_dead_broker_are_reported_and_end_so_that_it_can_be_unregistered()
    {
        await using TestCluster cluster = await StartWithoutRebuildsAsync();
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", 4, Token);
        await client.Quorum.RemoveVoterAsync(Four, Token);
        await ReassignAsync(client, [1], [1, 2], [1, 2, 3], [1, 2, 4]);
        await UntilAsync(async () => (await client.Admin.ListReassignmentsAsync(Token)).Count == 0
            && (await PartitionsAsync(client)).All(each => each.Leader == One));

        // The hung disk keeps the moves from finishing before the broker dies.
        using IDisposable hang = cluster[4].HangDisk();
        await using Producer producer = client.CreateProducer();
        await WriteAsync(producer, 0);
        await UntilAsync(async () => !(await PartitionsAsync(client))[3].InSync.Contains(Four));
        await ReassignAsync(client, [4], [1, 4], [1, 2, 3, 4], [4]);
        await cluster[4].KillAsync();
        await UntilWarnedAsync(client, "reassignment_blocked", "for broker 4, which is down");
        await WriteAsync(producer, 1);

        await client.BrokerConfigs.AlterAsync(
            null, new Dictionary<string, string?> { ["auto.replica.rebuild.enable"] = "true" }, [], Token);
        await UntilAsync(async () => (await PartitionsAsync(client)).All(each => !each.Replicas.Contains(Four)));
        Assert.Equal([1, 2, 3, 1], (await PartitionsAsync(client)).Select(each => each.Replicas.Count));
        await WriteAsync(producer, 2);
        await client.Admin.UnregisterBrokerAsync(Four, Token);
        await UntilAsync(async () => (await ClusterHealthCheck.RunAsync(client, Token)).Warnings
            .All(warning => warning.Condition != "reassignment_blocked"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_move_without_a_quorum_names_the_dead_broker_and_ends_when_it_returns()
    {
        await using TestCluster cluster = await StartWithoutRebuildsAsync();
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", 1, Token);
        await ReassignAsync(client, [4]);
        await UntilAsync(async () => (await client.Admin.ListReassignmentsAsync(Token)).Count == 0);

        await cluster[4].KillAsync();
        await ReassignAsync(client, [1]);
        await UntilWarnedAsync(client, "reassignment_blocked", "no partition leader while broker 4 is down");
        cluster[4].Start();
        await UntilAsync(async () => (await PartitionsAsync(client))[0].Replicas.SequenceEqual([One]));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_dead_voter_is_replaced_once_its_maintenance_ends_and_an_observer_exists()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            Options(4, ("balancer.voter.delay.ms", "1000"), ("broker.replica.rebuild.delay.ms", "1000")), Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Quorum.RemoveVoterAsync(Four, Token);
        await cluster.CreateTopicAsync("t", 4, Token);
        await client.Balancer.SetMaintenanceAsync(One, true, Token);
        await cluster[1].KillAsync();
        await UntilWarnedAsync(client, "maintenance");

        // Several times both delays.
        await Task.Delay(TimeSpan.FromSeconds(5), Token);
        Assert.Equal([1, 2, 3], await VotersAsync(client));
        Assert.Equal(3, (await PartitionsAsync(client)).Count(partition => partition.Replicas.Contains(One)));

        await cluster[4].StopAsync();
        await client.Balancer.SetMaintenanceAsync(One, false, Token);
        await UntilWarnedAsync(client, "balancer_stuck");
        cluster[4].Start();
        await UntilAsync(async () => await VotersAsync(client) is [2, 3, 4]);

        // The quorum now survives another failure, and the old voter returns as an observer.
        await cluster[2].KillAsync();
        await cluster.WaitForMetadataLeaderAsync(Token);
        await cluster.HealAsync(Token);
        await UntilAsync(async () => (await ClusterHealthCheck.RunAsync(client, Token)).Severity
            == HealthSeverity.Note);
        Assert.Equal([2, 3, 4], await VotersAsync(client));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Hot_partitions_that_share_a_leader_are_separated()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options(3), Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", 9, Token);
        int[] hot = [.. (await PartitionsAsync(client)).Where(each => each.Replicas[0] == One).Select(p => p.Index)];
        await using Producer producer = client.CreateProducer();

        await UntilAsync(async () =>
        {
            await Task.WhenAll(hot.Select(partition => producer.SendAsync(
                new ProducerRecord { Topic = "t", Partition = partition, Value = new byte[200_000] }, Token)));
            IReadOnlyList<PartitionDescription> partitions = await PartitionsAsync(client);
            return hot.Select(index => partitions[index].Leader).Where(id => id >= One).Distinct().Count() == 3;
        });
        BalancerStatus status = await client.Balancer.DescribeAsync(Token);
        Assert.NotEmpty(status.Recent);
        Assert.All(status.Recent, move => Assert.Equal(("traffic", 0), (move.Reason, move.Bytes)));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_user_sees_only_the_moves_and_pins_of_its_topics_and_cannot_pause()
    {
        await using TestCluster cluster =
            await TestCluster.StartSecureAsync(Options(2, ("balancer.paused", "true")), Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.Balancer.SetMaintenanceAsync(new(2), true, Token);
        await cluster.CreateTopicAsync("secret", new TopicSettings { Partitions = 4, ReplicationFactor = 1 }, Token);
        await admin.Balancer.SetMaintenanceAsync(new(2), false, Token);
        await admin.Admin.ReassignAsync("secret", 0, [One], Token);
        await admin.Users.SetPasswordAsync("alice", "a long password", token: Token);
        await UntilAppliedAsync(cluster);
        await using BrokerClient alice = BrokerClient.Create(cluster.ClientOptions with
        {
            Sasl = cluster.ClientOptions.Sasl! with { Username = "alice", Password = "a long password" },
        });
        await RefusedAsync(ErrorCode.ClusterAuthorizationFailed, () => alice.Balancer.PreviewAsync(Token));

        await admin.Acls.CreateAsync(
            [new AclBinding("User:alice", AclOperation.Describe, AclResourceType.Cluster, AclBinding.ClusterName)],
            Token);
        await UntilAppliedAsync(cluster);
        BalancerStatus preview = await alice.Balancer.PreviewAsync(Token);
        Assert.Equal((2, 0), (preview.PlannedMoves, preview.Planned.Count));
        Assert.Empty((await ClusterLayout.ReadAsync(alice, Token)).Pinned);
        await RefusedAsync(ErrorCode.ClusterAuthorizationFailed, () => alice.Balancer.ResumeAsync(Token));
    }

    private static TestClusterOptions Options(int brokers, params (string Key, string Value)[] settings)
    {
        var options = new TestClusterOptions
        {
            Brokers = brokers,
            Settings =
            {
                ["balancer.enable"] = "auto",
                ["balancer.delay.ms"] = "0",
                ["balancer.disk.threshold.percent"] = "99",
                ["leader.rebalance.delay.ms"] = "0",
            },
        };
        foreach ((string key, string value) in settings)
            options.Settings[key] = value;
        return options;
    }

    private static Task<TestCluster> StartWithoutRebuildsAsync() => TestCluster.StartAsync(
        Options(
            4, ("balancer.enable", "false"), ("auto.replica.rebuild.enable", "false"),
            ("broker.replica.rebuild.delay.ms", "1000"), ("replica.lag.time.max.ms", "1000"),
            ("min.insync.replicas", "1"), ("disk.stall.timeout.ms", "60000")),
        Token);

    private static Task ReassignAsync(BrokerClient client, params int[][] targets) => Task.WhenAll(targets.Select(
        (target, i) => client.Admin.ReassignAsync("t", i, [.. target.Select(id => new BrokerId(id))], Token)));

    /// <summary>Writes a record to each of four partitions, and requires it to get this offset.</summary>
    private static async Task WriteAsync(Producer producer, long offset)
    {
        for (int i = 0; i < 4; i++)
        {
            var record = new ProducerRecord { Topic = "t", Partition = i, Value = new byte[1] };
            Assert.Equal(offset, (await producer.SendAsync(record, Token)).Offset.Value);
        }
    }

    private static async Task<IReadOnlyList<PartitionDescription>> PartitionsAsync(BrokerClient client) =>
        (await client.Admin.DescribeTopicAsync("t", Token)).Partitions;

    private static async Task<List<int>> VotersAsync(BrokerClient client) =>
        [.. (await client.Quorum.DescribeAsync(Token)).Voters.Select(voter => voter.Broker.Value).Order()];

    private static Task UntilAppliedAsync(TestCluster cluster) => Eventually.HoldsAsync(
        () => cluster.Brokers.DistinctBy(broker => broker.Node.Cluster!.Image.Index).Count() == 1);

    private static async Task RefusedAsync(ErrorCode code, Func<Task> request) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RequestException>(request)).Code);

    private static Task UntilWarnedAsync(BrokerClient client, string condition, string cause = "") =>
        UntilAsync(async () => (await ClusterHealthCheck.RunAsync(client, Token)).Warnings.Any(
            warning => warning.Condition == condition && warning.Cause.Contains(cause, StringComparison.Ordinal)));

    internal static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!await holds())
        {
            Assert.False(limit.IsCancellationRequested, "the condition never held");
            await Task.Delay(100, Token);
        }
    }
}
