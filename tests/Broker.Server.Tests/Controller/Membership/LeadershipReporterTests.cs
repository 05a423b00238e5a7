using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller.Membership;
using Xunit;

namespace Broker.Server.Tests.Controller.Membership;

public sealed class LeadershipReporterTests
{
    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= new ControllerBench();

    [Fact]
    public void A_report_is_repeated_until_the_image_agrees() => OneThread.Run(async () =>
    {
        TopicImage topic = await CreateTopicAsync();
        LeadershipReport report = Report(topic, 1);
        LeadershipReport? current = report;
        var reporter = new LeadershipReporter(_ => current);

        reporter.Changed(new PartitionId(topic.Id, 0));
        Assert.Equal(report, Assert.Single(reporter.Take(Bench.Group.Image)));
        Assert.Equal(report, Assert.Single(reporter.Take(Bench.Group.Image)));

        Bench.Group.Commit(new LeadershipReported([report]));
        Assert.Empty(reporter.Take(Bench.Group.Image));
        Assert.False(reporter.HasUnsaid);

        reporter.Changed(new PartitionId(topic.Id, 0));
        current = null;
        Assert.Empty(reporter.Take(Bench.Group.Image));
    });

    [Fact]
    public void What_was_taken_back_before_it_was_applied_is_corrected_when_it_is() => OneThread.Run(async () =>
    {
        TopicImage topic = await CreateTopicAsync();
        var id = new PartitionId(topic.Id, 0);
        Bench.Group.Commit(new LeadershipReported([Report(topic, 1, 2, 3)]));
        LeadershipReport current = Report(topic, 1, 2);
        var reporter = new LeadershipReporter(_ => current);
        Bench.WatchOf(new BrokerId(1)).LeaderTold += (partition, leader) =>
            reporter.Told(partition, leader == topic.Partitions[0].Replicas[0]);
        reporter.Changed(id);
        LeadershipReport underWay = Assert.Single(reporter.Take(Bench.Group.Image));

        current = Report(topic, 1, 2, 3);
        reporter.Changed(id);
        Assert.Empty(reporter.Take(Bench.Group.Image));

        Bench.Group.Commit(new LeadershipReported([underWay]));
        Assert.Equal(current, Assert.Single(reporter.Take(Bench.Group.Image)));
        Bench.Group.Commit(new LeadershipReported([current]));
        Assert.Empty(reporter.Take(Bench.Group.Image));
        Assert.False(reporter.HasUnsaid);
    });

    [Fact]
    public void A_leadership_whose_notification_was_missed_is_still_reported() => OneThread.Run(async () =>
    {
        TopicImage topic = await CreateTopicAsync();
        LeadershipReport report = Report(topic, 1);
        var reporter = new LeadershipReporter(_ => report) { Led = () => [new PartitionId(topic.Id, 0)] };
        LeadershipReport[] Sweep() => [.. Enumerable.Range(0, LeadershipReporter.BeatsPerSweep)
            .SelectMany(_ => reporter.Take(Bench.Group.Image))];

        Assert.Contains(report, Sweep());
        Bench.Group.Commit(new LeadershipReported([report]));
        Assert.Empty(Sweep());
    });

    [Fact]
    public void A_burst_is_reported_in_full_heartbeats_before_any_report_is_repeated() => OneThread.Run(async () =>
    {
        const int Led = 2 * LeadershipReporter.MostPerBeat;
        TopicImage topic = await CreateTopicAsync(2 * Led);
        var reporter = new LeadershipReporter(
            id => id.Index % 2 == 0 ? Report(topic, 1) with { Partition = id.Index } : null);
        for (int i = 0; i < topic.Partitions.Count; i++)
            reporter.Changed(new PartitionId(topic.Id, i));

        LeadershipReport[] sent = [.. reporter.Take(Bench.Group.Image), .. reporter.Take(Bench.Group.Image)];

        Assert.Equal(Led, sent.DistinctBy(report => report.Partition).Count());
    });

    private static LeadershipReport Report(TopicImage topic, params int[] inSync) => new(
        topic.Id, 0, new Term(1), topic.Partitions[0].Replicas[0], [.. inSync.Select(id => new BrokerId(id))]);

    private async Task<TopicImage> CreateTopicAsync(int partitions = 1)
    {
        Bench.Group.Lead(new BrokerId(1));
        await Bench.RegisterAllAsync();
        await Bench.RunAsync(Bench.ClientOf(new BrokerId(1)).CreateTopicsAsync(
            [ControllerBench.Wish("orders", partitions)],
            false,
            TimeSpan.Zero,
            TestContext.Current.CancellationToken));
        return Bench.Group.Image.FindTopic("orders")!;
    }
}
