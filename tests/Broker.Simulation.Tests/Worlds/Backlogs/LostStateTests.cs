using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Simulation.Tests.Worlds.Corruption;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Backlogs.BacklogScenario;

namespace Broker.Simulation.Tests.Worlds.Backlogs;

/// <summary>A queue's position is only in the checkpoint once the segment of its last change is deleted.</summary>
public sealed class LostStateTests
{
    private static readonly TimeSpan ManyElections = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData("emptied")]
    [InlineData("missing")]
    [InlineData("truncated")]
    [InlineData("middle flipped")]
    public void The_longest_log_fetches_the_state_from_a_follower(string fault)
    {
        using var cluster = new BacklogScenario();
        (BrokerSeat longest, BrokerSeat lagging) = LoseStateOfLongestLog(cluster, fault);
        longest.Start();
        lagging.Start();
        Assert.Equal(1, cluster.Work());
        Assert.Equal(2, cluster.Work());
    }

    [Fact]
    public void A_power_cut_at_each_step_of_the_repair_loses_nothing()
    {
        using var cluster = new BacklogScenario();
        (BrokerSeat longest, BrokerSeat lagging) = LoseStateOfLongestLog(cluster, "emptied");
        lagging.Start();

        // Create, truncate, write, flush and rename. The power fails as the next step begins.
        for (int step = 1; step <= 5; step++)
        {
            int left = step;
            longest.Start();
            longest.Disk.KeepsUnflushed = false;
            longest.Disk.BeforeOperation += (_, path) =>
            {
                if (path == $"{DirectoryOf(cluster.Partition)}/checkpoint.new" && --left == 0)
                    longest.PowerOff();
            };
            cluster.Until(() => longest.IsOff, $"step {step} begins");
        }

        longest.Start();
        Assert.Equal(1, cluster.Work());
    }

    [Fact]
    public void A_majority_without_the_state_waits_for_the_last_copy()
    {
        using var cluster = new BacklogScenario();
        (BrokerSeat longest, BrokerSeat lagging) = LoseStateOfLongestLog(cluster, "missing");
        Lose(lagging, cluster.Partition, "missing");
        longest.Start();
        lagging.Start();
        Assert.False(cluster.TryProduce(ManyElections, bytes: 10));

        Array.ForEach(cluster.Seats, seat => seat.Start());
        Assert.Equal(1, cluster.Work());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Without_any_copy_it_waits_until_an_operator_accepts_the_loss_once(int replicas)
    {
        using var cluster = new BacklogScenario(replicas);
        FinishAndDeleteOneJob(cluster);
        cluster.Produce(1);
        Array.ForEach(cluster.Replicas, seat => Lose(seat, cluster.Partition, "emptied"));
        Array.ForEach(cluster.Replicas, seat => seat.Start());
        var request = new ElectLeadersRequest { ElectionType = 1, TimeoutMs = 20_000, TopicPartitions = null };
        cluster.Send(request, 2, response => response.ErrorCode);
        Assert.False(cluster.TryProduce(ManyElections, bytes: 10));

        request.TopicPartitions = new() { new() { Topic = Topic, Partitions = { 0 } } };
        cluster.Send(request, 2, response => response.ReplicaElectionResults[0].PartitionResult[0].ErrorCode);

        cluster.World.RunFor(TimeSpan.FromSeconds(1));
        cluster.Restart(cluster.Replicas);
        cluster.Produce(1);
        Assert.Equal(1, cluster.Read(1).BaseOffset.Value);
    }

    [Fact]
    public void Coordinators_rebuild_their_state_from_the_compacted_log()
    {
        using var cluster = new BacklogScenario();
        cluster.FindCoordinator("group");
        cluster.Configure("segment.bytes", 10_000, InternalTopics.ConsumerOffsets);
        string[] groups = ["a", "b"];
        Assert.True(cluster.TryCommit("idle", 7));
        for (int offset = 1; offset <= 10; offset++)
            Assert.All(groups, group => Assert.True(cluster.TryCommit(group, offset)));
        TopicId offsets = cluster.World.Metadata.Image.FindTopic(InternalTopics.ConsumerOffsets)!.Id;
        (BrokerSeat Seat, PartitionId Id)[] replicas =
            [.. cluster.Seats.SelectMany(_ => (int[])[0, 1], (seat, i) => (seat, new PartitionId(offsets, i)))];
        cluster.Until(
            () => replicas.All(each => each.Seat.Disk.ListFiles(DirectoryOf(each.Id)).Any(name => name.Contains('-'))),
            "the logs are compacted");

        Array.ForEach(replicas, each => Lose(each.Seat, each.Id, "truncated"));
        cluster.Restart(cluster.Seats);

        Assert.Equal(7, cluster.CommittedOffset("idle"));
        Assert.All(groups, group => Assert.Equal(10, cluster.CommittedOffset(group)));
    }

    // A queue without state starts at the end of the log, and would skip the jobs that follow.
    private static void FinishAndDeleteOneJob(BacklogScenario cluster)
    {
        Assert.Null(cluster.Work(TimeSpan.FromSeconds(2)));
        cluster.Produce(1);
        Assert.Equal(0, cluster.Work());
        cluster.DeleteBefore(1);
        cluster.Until(() => cluster.Replicas.All(seat => cluster.LogBytes(seat) < RecordBytes), "the job is deleted");
    }

    /// <summary>Leaves all brokers stopped.</summary>
    private static (BrokerSeat Longest, BrokerSeat Lagging) LoseStateOfLongestLog(BacklogScenario cluster, string fault)
    {
        FinishAndDeleteOneJob(cluster);
        BrokerSeat[] followers = [.. cluster.Seats.Where(seat => seat != cluster.Responder)];
        followers[1].Kill();
        cluster.Produce(2);
        Array.ForEach(cluster.Seats, seat => seat.Kill());
        Lose(followers[0], cluster.Partition, fault);
        return (followers[0], followers[1]);
    }

    private static void Lose(BrokerSeat seat, PartitionId id, string fault)
    {
        seat.Kill();
        FileFault.Apply(seat.TakeDiskOut(), $"{DirectoryOf(id)}/checkpoint", fault);
    }
}
