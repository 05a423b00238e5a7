using Broker.Protocol.Messages;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Backlogs.BacklogScenario;

namespace Broker.Simulation.Tests.Worlds.Backlogs;

/// <summary>Deleted and expired records leave the disk without waiting for a roll or a retention check.</summary>
public sealed class PurgeTests : IDisposable
{
    private readonly BacklogScenario _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("all", true)]
    [InlineData("all", false)]
    [InlineData("most", true)]
    [InlineData("most", false)]
    [InlineData("retention.ms", true)]
    [InlineData("retention.bytes", true)]
    [InlineData("retention.bytes", false)]
    public void The_active_segment_is_freed(string how, bool isFull)
    {
        _cluster.Produce(40);

        // A lagging replica would roll at another entry, and keep a remainder that is too small to rewrite.
        _cluster.World.RunFor(TimeSpan.FromSeconds(1));
        if (isFull)
            _cluster.LeaveFree(0, _cluster.Seats);
        long last = _cluster.End - 1;

        if (how is "all" or "most")
            _cluster.DeleteBefore(how == "all" ? -1 : last);
        else
            _cluster.Configure(how, how == "retention.ms" ? 1000 : 3 * RecordBytes);

        UntilFreed(keptRecords: how is "all" or "retention.ms" ? 0 : 5);
        _cluster.Restart(_cluster.Seats);
        _cluster.Produce(1);
        if (how is "most" or "retention.bytes")
            Assert.Equal(last, _cluster.Read(last).BaseOffset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Expired_records_leave_a_segment_that_also_has_newer_ones(bool restarts)
    {
        _cluster.Produce(40);
        _cluster.World.RunFor(TimeSpan.FromSeconds(60));
        _cluster.Produce(2);
        if (restarts)
            _cluster.Restart(_cluster.Seats);

        _cluster.Configure("retention.ms", 55_000);

        UntilFreed(keptRecords: 2);
        Assert.Equal(40, _cluster.Read(40).BaseOffset.Value);
    }

    [Fact]
    public void A_topic_can_be_deleted_on_full_disks()
    {
        _cluster.Fill(_cluster.Seats);
        var request = new DeleteTopicsRequest { TimeoutMs = 2000, TopicNames = { Topic } };
        _cluster.Send(request, 5, response => response.Responses[0].ErrorCode);
        UntilFreed(keptRecords: 0);
    }

    [Fact]
    public void A_leader_with_space_and_two_full_followers_can_drain_and_purge()
    {
        _cluster.StartQueueAtEarliest();
        _cluster.Fill(_cluster.Seats[1..]);
        Assert.Equal(0, _cluster.Work());
        _cluster.DeleteBefore(-1);
        UntilFreed(keptRecords: 0);
        _cluster.Produce(1);
    }

    [Fact]
    public void A_full_follower_applies_a_deletion_that_it_cannot_store_and_catches_up()
    {
        _cluster.Configure("segment.bytes", 5 * RecordBytes);
        _cluster.Until(
            () => _cluster.Seats.All(seat => seat.SettingsOf(_cluster.Partition)?.SegmentBytes == 5 * RecordBytes),
            "all replicas roll at the same entries");
        _cluster.Produce(90);
        BrokerSeat follower = _cluster.Seats.First(seat => seat != _cluster.Responder);
        _cluster.LeaveFree(0, follower);
        _cluster.Produce(40);

        _cluster.DeleteBefore(80);

        BrokerSeat leader = _cluster.Responder;
        _cluster.Until(
            () => Math.Abs(_cluster.LogBytes(follower) - _cluster.LogBytes(leader)) < RecordBytes, "it catches up");
    }

    private void UntilFreed(int keptRecords) => _cluster.Until(
        () => _cluster.Seats.All(seat => _cluster.LogBytes(seat) < (keptRecords + 0.5) * RecordBytes),
        "the records leave the disks");
}
