using System.Reflection;
using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Storage;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Node;

/// <summary>An unexpected exception in one replica, with and without the quarantine of <c>broker serve</c>.</summary>
[Trait("Tier", "Default")]
public sealed class ReplicaFailureTests : IAsyncDisposable
{
    private const string Orders = "orders";

    private readonly FaultyFiles[] _files = new FaultyFiles[4];
    private TestCluster _cluster = null!;
    private BrokerClient _client = null!;
    private PartitionId _id;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_hibernating_leader_is_replaced_and_named_and_returns_with_its_records()
    {
        await StartAsync(3);
        TestBroker failed = await _cluster.WaitForLeaderAsync(Orders, 0, Token);
        await Eventually.HoldsAsync(() => _cluster.Brokers.All(each => ReplicaOf(each) is { IsAsleep: true }));
        byte[] before = ReadSegment(failed);
        using (Break(failed, DiskOperationKind.Read))
        {
            ReplicaOf(failed)!.ExpireState(() => throw Bug());
            await Eventually.HoldsAsync(() => Reports(failed).Length >= 2);

            Assert.Equal(1, await ProduceAsync(Orders));
            Assert.Equal(before, ReadSegment(failed));
            HealthProblem problem = Assert.Single(
                (await ClusterHealthCheck.RunAsync(_client, Token)).Failures, IsQuarantine);
            Assert.Matches($"broker {failed.Id}: .*: partition orders-0$", problem.Cause);
            BrokerId other = _cluster.Brokers.First(each => each != failed).Options.Id;
            var blockers = await ClusterHealthCheck.FindStopBlockersAsync(_client, [other], Token);
            Assert.Contains(blockers, each => each.Partition?.Topic == Orders);
            Assert.DoesNotContain("replica_failed", string.Concat(blockers));
            await Eventually.HoldsAsync(() => failed.Node.NotReadyReason?.Contains("internal error") == true);
            var diagnostics = await ClusterHealthCheck.DescribeDiagnosticsAsync(
                _client, new(failed.Options.Id, failed.Address, null), Token);
            Assert.Matches("replicas.failed{.*} 1\n", diagnostics.Metrics);
        }

        await Eventually.HoldsAsync(() => ReplicaOf(failed) is { HighWatermark.Value: 2, Status.Abstains: false });
        ClusterHealthReport health = await ClusterHealthCheck.RunAsync(_client, Token);
        Assert.DoesNotContain(health.Failures, IsQuarantine);
        Assert.Contains(health.Warnings, each => each.Condition == "recent_crash" && each.Cause.Contains("replica"));
    }

    [Fact]
    public async Task Brokers_stay_ready_and_may_be_restarted_if_all_replicas_of_a_partition_fail()
    {
        await StartAsync(3);
        await Eventually.HoldsAsync(() => _cluster.Brokers.All(each => ReplicaOf(each) is { IsAsleep: true }));
        foreach (TestBroker broker in _cluster.Brokers)
        {
            Break(broker, DiskOperationKind.Read);
            ReplicaOf(broker)!.Fail(Bug());
        }

        await Eventually.HoldsAsync(
            () => _cluster.Brokers.All(each => Reports(each).Length >= 2 && each.Node.IsCaughtUp));
        Assert.Equal(0, await ProduceAsync("other"));
        var blockers = await ClusterHealthCheck.FindStopBlockersAsync(_client, [new(1), new(2)], Token);
        Assert.Equal(["other"], blockers.Select(each => each.Partition?.Topic).Intersect([Orders, "other"]));
    }

    [Fact]
    public async Task A_working_replica_of_an_offline_partition_still_blocks_a_stop()
    {
        await StartAsync(3);
        await Eventually.HoldsAsync(() => _cluster.Brokers.All(each => ReplicaOf(each) is { IsAsleep: true }));
        foreach (TestBroker broker in _cluster.Brokers.Take(2))
        {
            Break(broker, DiskOperationKind.Read);
            ReplicaOf(broker)!.Fail(Bug());
            await Eventually.HoldsAsync(() => Reports(broker).Length >= 2);
        }

        await Eventually.HoldsAsync(() => ReplicaOf(_cluster[3])!.Status.Leader == BrokerId.None);
        var blockers = await ClusterHealthCheck.FindStopBlockersAsync(_client, [new(1), new(3)], Token);
        Assert.Contains(blockers, each => each.Partition?.Topic == Orders);
    }

    [Fact]
    public async Task A_failed_removal_of_offsets_quarantines_the_coordinator()
    {
        TestBroker broker = await StartAsync(1);
        await _client.Queues.CreateAsync("jobs", new() { Partitions = 1 }, Token);

        foreach (var coordinator in broker.Node.Replicas!.Groups.All())
            coordinator.Forget((_, _) => null!);

        await Eventually.HoldsAsync(() => Reports(broker).Length > 0);
    }

    [Theory]
    [InlineData("prepare")]
    [InlineData("complete")]
    [InlineData("request")]
    [InlineData("tick")]
    [InlineData("write")]
    [InlineData("checkpoint")]
    [InlineData("queue timer")]
    [InlineData("dead letters")]
    public async Task The_only_replica_is_reopened_with_its_records_after_a_failure_in(string place)
    {
        TestBroker broker = await StartAsync(1);
        Replica replica = ReplicaOf(broker)!;
        Replica[] others = [.. broker.Node.Replicas!.Host.Replicas.Except([replica])];
        var waiting = new Probe(LogIndex.Zero + 1000);
        Assert.True(replica.TryPropose(waiting));
        Assert.True(await replica.ReadIndexAsync(Token));

        await InjectAsync(broker, replica, place);

        await Eventually.HoldsAsync(() => Reports(broker).Length > 0 && waiting.Outcomes.Length > 0);
        Assert.Equal("Unknown", waiting.Outcomes);
        Assert.False(await replica.ReadIndexAsync(Token));
        Assert.Equal(0, await ProduceAsync("other"));
        Assert.Equal(1, await ProduceAsync(Orders));
        Assert.Empty(others.Except(broker.Node.Replicas.Host.Replicas));
        await broker.StopAsync();
        Assert.Null(await broker.Exited);
    }

    [Fact]
    public async Task A_replica_that_cannot_open_blocks_neither_startup_nor_deletion()
    {
        TestBroker broker = await StartAsync(1, breaksAtRestart: true);
        await broker.RestartAsync(Token);

        Assert.Equal(0, await ProduceAsync("other"));
        Assert.Contains((await ClusterHealthCheck.RunAsync(_client, Token)).Failures, IsQuarantine);

        await _client.Admin.DeleteTopicAsync(Orders, Token);
        await Eventually.HoldsAsync(() => broker.Node.Replicas!.Reconciler.Quarantine.Current() is []);
    }

    [Fact]
    public async Task A_replica_that_fails_at_startup_is_not_also_catching_up()
    {
        TestBroker broker = await StartAsync(3, breaksAtRestart: true);
        await Eventually.HoldsAsync(() => ReplicaOf(broker) is { HighWatermark.Value: 1 });
        await broker.StopAsync();
        broker.Start();

        await Eventually.HoldsAsync(() => broker.Node is { IsReady: true, Readiness.CatchingUp: 0 }
            && broker.Node.NotReadyReason?.Contains("internal error") == true);
    }

    [Fact]
    public async Task A_failed_flush_still_ends_the_broker()
    {
        TestBroker broker = await StartAsync(1);
        _files[1].FailFlushes(1, $"{_id.Topic}");

        ReplicaOf(broker)!.RequestCheckpoint();

        await Eventually.HoldsAsync(() => !broker.IsRunning);
        Assert.IsType<FlushFailedException>(await broker.Exited);
        Assert.Contains(nameof(FaultyFiles), File.ReadAllText(Assert.Single(Reports(broker, "fatal"))));
    }

    [Fact]
    public async Task By_default_the_broker_ends_with_the_original_stack()
    {
        TestBroker broker = await StartAsync(1, quarantines: false);

        ReplicaOf(broker)!.TryPropose(new Probe(null));

        await Eventually.HoldsAsync(() => !broker.IsRunning);
        Assert.Contains("Probe.Prepare", Assert.IsType<InvalidOperationException>(await broker.Exited).StackTrace);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    private static InvalidOperationException Bug() => new("a planted bug");

    private static bool IsQuarantine(HealthProblem problem) => problem.Condition == "replica_failed";

    private static string[] Reports(TestBroker broker, string kind = "replica") =>
        Directory.GetFiles(Path.Combine(broker.Options.DataDirectory, "crashes"), $"*-{kind}.txt");

    private static void ClearField(object target, string name) =>
        target.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(target, null);

    private async Task InjectAsync(TestBroker broker, Replica replica, string place)
    {
        switch (place)
        {
            case "prepare" or "complete":
                var probe = new Probe(place == "prepare" ? null : replica.CommitIndex);
                replica.TryPropose(probe);
                await Eventually.HoldsAsync(() => ReplicaOf(broker) != replica);
                await replica.ViewAsync(Token);
                Assert.Equal(place == "prepare" ? "Unknown" : "Completed", probe.Outcomes);
                break;
            case "request":
                Assert.Null(await replica.SnapshotAsync(_ => throw Bug(), whole => whole, Token));
                break;
            case "tick":
                replica.Tell(owner => ClearField(owner, "_leaderless"));
                break;
            case "queue timer":
                broker.Node.Replicas!.Queues.Replicas.Find(_id)!.Find("g", create: true, out SharePartition? share);
                ClearField(share!, "_waiters");
                share!.Expired();
                break;
            case "dead letters":
                broker.Node.Replicas!.Queues.Replicas.Find(_id)!.Find("g", create: true, out share);
                var copy = (SharePartition)typeof(object)
                    .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!
                    .Invoke(share, null)!;
                ClearField(copy, "_gate");
                new DeadLetterPump(copy, null!).Start();
                break;
            default:
                using (Break(broker, DiskOperationKind.Write))
                {
                    if (place == "write")
                        replica.Tell(owner => owner.RollAgedSegments());
                    else
                        replica.RequestCheckpoint();
                    await Eventually.HoldsAsync(() => ReplicaOf(broker) != replica);
                }

                break;
        }
    }

    private async Task<TestBroker> StartAsync(int brokers, bool quarantines = true, bool breaksAtRestart = false)
    {
        _cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = brokers, ConfigureEnvironment = Configure }, Token);
        _client = await _cluster.ConnectAsync(Token);
        await _cluster.CreateTopicAsync(Orders, 1, Token);
        await _cluster.CreateTopicAsync("other", 1, Token);
        Assert.Equal(0, await ProduceAsync(Orders));
        _id = new PartitionId(_cluster[1].Node.Cluster!.Image.FindTopic(Orders)!.Id, 0);
        return _cluster[1];

        BrokerEnvironment Configure(int id, BrokerEnvironment environment)
        {
            _files[id] = new FaultyFiles(environment.Files);
            if (breaksAtRestart && _id != default)
                _files[id].Throw(DiskOperationKind.Read, $"{_id.Topic}", Bug);
            environment = environment with { Files = _files[id], KeepsCrashReports = true };
            return quarantines ? environment with { QuarantinesFailedReplicas = true } : environment;
        }
    }

    private Replica? ReplicaOf(TestBroker broker) => broker.Node.Replicas!.Host.Find(_id);

    private IDisposable Break(TestBroker broker, DiskOperationKind kind) =>
        _files[broker.Id].Throw(kind, $"{_id.Topic}", Bug);

    private byte[] ReadSegment(TestBroker broker) => File.ReadAllBytes(
        Directory.GetFiles(Path.Combine(broker.Options.DataDirectory, "topics", $"{_id}"), "*.log").Single());

    private async Task<long> ProduceAsync(string topic)
    {
        await using var producer = _client.CreateProducer();
        return (await producer.SendAsync(new ProducerRecord { Topic = topic }, Token)).Offset.Value;
    }

    /// <summary>Waits for an index and throws when it commits. Without an index, it throws at once.</summary>
    private sealed class Probe(LogIndex? awaited) : Proposal
    {
        public string Outcomes { get; private set; } = "";

        public override int RequiredReplicas => 1;

        public override int Bytes => 0;

        protected internal override ProposalStep Prepare(in AppendPoint point) =>
            ProposalStep.WaitFor(awaited ?? throw Bug());

        protected internal override void Completed(LogIndex index)
        {
            Outcomes += "Completed";
            throw Bug();
        }

        protected internal override void Failed(ProposalFailure failure) => Outcomes += failure;
    }
}
