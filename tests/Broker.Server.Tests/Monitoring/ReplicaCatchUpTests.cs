using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Monitoring;
using Broker.Server.Tests.Handlers;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

/// <summary>Broker 1 has restarted, follows broker 2, and is still listed in the ISR.</summary>
public sealed class ReplicaCatchUpTests
{
    private static readonly ReplicaStatus Following =
        new() { Role = RaftRole.Follower, Term = new Term(6), Leader = new BrokerId(2) };

    private readonly FakeTimeProvider _time = new();
    private readonly FakeCluster _cluster = new();
    private readonly TopicImage _topic;
    private readonly ReplicaCatchUp _catchUp;
    private ReplicaCatchUp.Reading? _reading;

    public ReplicaCatchUpTests()
    {
        _topic = _cluster.AddTopic("orders", 1);
        ReportIsr(1, 2, 3);
        _catchUp = new ReplicaCatchUp(_cluster, (_, _) => Task.FromResult(_reading), _time);
    }

    [Fact]
    public async Task Under_constant_load_a_recent_commit_index_is_enough()
    {
        Assert.Equal(1, await PendingAsync(At(10, 1000)));
        Assert.Equal(1, await PendingAsync(At(1000, 2000), seconds: 10));
        Assert.Equal(0, await PendingAsync(At(2050, 2100), seconds: 1));
    }

    [Fact]
    public async Task A_replica_must_run_vote_have_its_state_and_be_in_the_isr()
    {
        Assert.Equal(1, await PendingAsync(null));
        Assert.Equal(1, await PendingAsync(new(Following, null)));
        Assert.Equal(1, await PendingAsync(At(9, 9) with { Status = Following with { Abstains = true } }));
        Assert.Equal(1, await PendingAsync(At(9, 9) with { Status = Following with { LacksState = true } }));
        ReportIsr(2, 3);
        Assert.Equal(1, await PendingAsync(At(9, 9), seconds: 3600));
        ReportIsr(1, 2, 3);
        Assert.Equal(0, await PendingAsync(At(9, 9)));
    }

    [Fact]
    public async Task The_stop_of_another_broker_changes_nothing()
    {
        Assert.Equal(0, await PendingAsync(At(9, 9)));
        _cluster.Kill(2);
        Assert.Equal(0, await PendingAsync(new(Following with { Leader = BrokerId.None }, null)));
    }

    [Fact]
    public async Task A_partition_that_waits_for_other_brokers_is_exempt_until_it_has_a_leader()
    {
        _cluster.Kill(2);
        Assert.Equal(1, await PendingAsync(new(Following, null)));
        Assert.Equal(0, await PendingAsync(new(Following, null), seconds: 5));

        _cluster.Overlay(_topic, 0, leader: 3, epoch: 7);
        Assert.Equal(1, await PendingAsync(At(10, 1000)));
        Assert.Equal(0, await PendingAsync(At(1000, 1000)));
    }

    [Fact]
    public async Task An_isolated_broker_exempts_nothing()
    {
        _cluster.Kill(2);
        Assert.Equal(1, await PendingAsync(new(Following, null), hasMetadataLeader: false));
        Assert.Equal(1, await PendingAsync(new(Following, null), seconds: 3600, hasMetadataLeader: false));
    }

    [Fact]
    public async Task Many_pending_replicas_are_checked_less_often()
    {
        _cluster.AddTopic("wide", 3999);
        Assert.Equal(4000, await PendingAsync(At(10, 1000)));
        Assert.Equal(TimeSpan.FromMilliseconds(200), _catchUp.Pause);

        _time.Advance(_catchUp.Pause);
        Assert.Equal(0, await PendingAsync(At(1000, 2000), seconds: 2));
    }

    private static ReplicaCatchUp.Reading At(long persisted, long leaderCommit) =>
        new(Following, new CatchUpProgress(new LogIndex(persisted), new LogIndex(leaderCommit)));

    private void ReportIsr(params int[] brokers) => _cluster.Apply(new LeadershipReported(
        [new(_topic.Id, 0, Following.Term, Following.Leader, [.. brokers.Select(id => new BrokerId(id))])]));

    private async Task<int> PendingAsync(
        ReplicaCatchUp.Reading? reading, int seconds = 0, bool hasMetadataLeader = true)
    {
        _reading = reading;
        _time.Advance(TimeSpan.FromSeconds(seconds));
        await _catchUp.CheckAsync(hasMetadataLeader, TestContext.Current.CancellationToken);
        return _catchUp.Pending;
    }
}
