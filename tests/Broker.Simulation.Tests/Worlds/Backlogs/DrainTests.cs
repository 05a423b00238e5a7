using Broker.Protocol.Messages;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Backlogs.BacklogScenario;

namespace Broker.Simulation.Tests.Worlds.Backlogs;

/// <summary>Consumers and transactions make progress from the reserve of full disks.</summary>
public sealed class DrainTests : IDisposable
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(5);

    private readonly BacklogScenario _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void The_first_groups_of_every_kind_join_after_a_restart()
    {
        _cluster.Fill(_cluster.Seats);
        _cluster.Restart(_cluster.Seats);
        _cluster.FindCoordinator("classic");

        var join = new JoinGroupRequest { GroupId = "classic", SessionTimeoutMs = 30_000, ProtocolType = "test" };
        join.Protocols.Add().Name = "range";
        JoinGroupResponse joined = _cluster.Send(join, 0, response => response.ErrorCode);
        var sync = new SyncGroupRequest { GroupId = "classic", MemberId = joined.MemberId };
        sync.GenerationId = joined.GenerationId;
        _cluster.Send(sync, 0, response => response.ErrorCode);
        var consumer = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "consumer",
            MemberId = "a",
            RebalanceTimeoutMs = 1000,
            SubscribedTopicNames = [Topic],
            TopicPartitions = new(),
        };
        _cluster.Send(consumer, 1, response => response.ErrorCode);
        _cluster.StartQueueAtEarliest();
        _cluster.Send(
            new ShareGroupHeartbeatRequest { GroupId = "workers", MemberId = "a", SubscribedTopicNames = [Topic] },
            1,
            response => response.ErrorCode);

        for (long offset = 0; offset < _cluster.End; offset++)
            Assert.Equal(offset, _cluster.Work());
    }

    [Fact]
    public void Commits_outlast_the_reserve_and_a_rolling_restart()
    {
        _cluster.Fill(_cluster.Seats);
        _cluster.FindCoordinator("group");
        int offset = 0;
        foreach (var seat in _cluster.Seats)
        {
            seat.Kill();
            for (int i = 0; i < 200; i++)
                Assert.True(_cluster.TryCommit("group", ++offset), $"commit {offset} failed");
            _cluster.World.RunFor(2 * Short);
            _cluster.Restart(seat);
        }

        Assert.Equal(offset, _cluster.CommittedOffset("group"));
        Assert.False(_cluster.TryProduce(Short));
    }

    [Fact]
    public void An_open_transaction_commits()
    {
        _cluster.FindCoordinator("transfer", type: 1);
        var init = new InitProducerIdRequest { TransactionalId = "transfer", TransactionTimeoutMs = 600_000 };
        InitProducerIdResponse producer = _cluster.Send(init, 4, response => response.ErrorCode);
        var add = new AddPartitionsToTxnRequest { Topics = { new() { Name = Topic, Partitions = { 0 } } } };
        var end = new EndTxnRequest { Committed = true };
        add.TransactionalId = end.TransactionalId = "transfer";
        add.ProducerId = end.ProducerId = producer.ProducerId;
        add.ProducerEpoch = end.ProducerEpoch = producer.ProducerEpoch;
        _cluster.Send(add, 3, response => response.Results[0].Results[0].PartitionErrorCode);
        Assert.True(_cluster.TryProduce(Short, transaction: producer));
        _cluster.Fill(_cluster.Seats);

        _cluster.Send(end, 3, response => response.ErrorCode);

        Assert.Equal(producer.ProducerId, _cluster.Read(0).ProducerId);
    }

    [Fact]
    public void Consumers_cannot_use_up_the_space_for_elections_and_deletions()
    {
        _cluster.StartQueueAtEarliest();
        _cluster.Produce(80);
        _cluster.Fill(_cluster.Seats);
        _cluster.FindCoordinator("group");
        Assert.True(_cluster.TryCommit("group", 1));

        // Compaction cannot shrink the offsets of distinct groups.
        for (int group = 0; _cluster.TryCommit($"group-{group}", 1, Short); group++)
            Assert.True(group < 1000, "commits are never refused");
        Assert.Null(_cluster.Work(Short));
        Assert.All(_cluster.Seats, seat => Assert.InRange(
            seat.Disk.AvailableBytes("/data") + seat.Disk.Contents("/data/reserve").Length, Reserve / 4, Reserve / 2));

        _cluster.Restart(_cluster.Seats);
        _cluster.DeleteBefore(-1);
        _cluster.Produce(1);
        Assert.Equal(_cluster.End - 1, _cluster.Work());
        Assert.True(_cluster.TryCommit("group", 2));
    }
}
