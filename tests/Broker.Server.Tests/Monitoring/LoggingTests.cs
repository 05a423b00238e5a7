using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Groups;
using Broker.Server.Monitoring;
using Broker.Server.Reconciliation;
using Broker.Server.Tests.Groups.Classic;
using Broker.Server.Tests.Node;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class LoggingTests
{
    [Fact]
    public void Routine_events_are_summarized_and_warnings_are_not()
    {
        const int Routine = 2212, Warning = 2206, Summary = 2800;
        var time = new FakeTimeProvider();
        using var log = new EventLog();
        using var loggers = new PartitionLoggers(log, new(() => ClusterImage.Empty), new LogBursts(time));
        ILogger logger = loggers.CreateLogger("test");
        for (int index = 0; index < 100; index++)
        {
            ReconciliationLog.ReplicaDeleted(logger, new PartitionId(TopicId.Empty, index));
            ReconciliationLog.RetentionHeld(logger, new PartitionId(TopicId.Empty, index), new BrokerId(1));
        }

        time.Advance(LogBursts.Window);
        Assert.Equal((10, 100, 1), (log.Count(Routine), log.Count(Warning), log.Count(Summary)));

        ReconciliationLog.ReplicaDeleted(logger, default);
        time.Advance(LogBursts.Window);
        Assert.Equal((11, 1), (log.Count(Routine), log.Count(Summary)));
    }

    [Fact]
    public void A_disk_that_keeps_filling_logs_ten_partitions_and_a_summary_per_minute()
    {
        const int Full = 3106, Summary = 2800;
        var time = new FakeTimeProvider();
        using var log = new EventLog();
        using var loggers = new PartitionLoggers(log, new(() => ClusterImage.Empty), new LogBursts(time));
        ILogger logger = loggers.CreateLogger("test");
        for (int round = 0; round < 24; round++)
        {
            for (int index = 0; index < 55; index++)
                logger.StorageFull(new PartitionId(TopicId.Empty, index));
            time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Equal((20, 2), (log.Count(Full), log.Count(Summary)));
    }

    [Fact]
    public void An_expired_member_and_its_rebalance_are_logged_and_counted()
    {
        using var log = new EventLog();
        var events = new GroupEvents(log);
        var group = new GroupUnderTest();
        group.Group.ReportTo(events);
        group.Join(instance: "a");
        group.Pass(group.Options.InitialRebalanceDelay);
        group.Pass(TimeSpan.FromHours(1));

        Assert.Equal((2, 1), (events.Rebalances, events.ExpiredMembers));
        Assert.Equal((2, 1), (log.Count(2401), log.Count(2403)));
    }
}
