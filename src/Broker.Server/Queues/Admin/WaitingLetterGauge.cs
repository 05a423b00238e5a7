using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Exports the number of dead letters that wait, for the groups that this broker coordinates. It is the count of a
/// queue's description. That count wakes Raft groups, so it is repeated at once only if the log has changed, and not at
/// all while no collector reads the metric.
/// </summary>
internal sealed class WaitingLetterGauge(
    IClusterView cluster, GroupCoordinators groups, OffsetRanges ranges, QueueContents contents, TimeProvider time)
{
    private const int MaxCountsPerRound = 100;

    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CollectorTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A redrive or a receiver lowers the count without a change of the log.</summary>
    private static readonly TimeSpan WaitingInterval = TimeSpan.FromSeconds(30);

    /// <summary>A reset of the receiving group can raise it so.</summary>
    private static readonly TimeSpan HandledInterval = TimeSpan.FromMinutes(10);

    private volatile Dictionary<(string Group, string Topic), Count> _counts = [];
    private long _collectedAt = long.MinValue;

    public void Register(BrokerMeter meter, int maxSeries) => meter.Gauges(
        "broker.queue.dead.letters.waiting", null, "Dead letters that were neither redriven nor received.", () =>
        {
            Volatile.Write(ref _collectedAt, time.GetTimestamp());
            return BrokerMeter.Largest(
                    _counts.Select(each => (each.Key, each.Value.Waiting)), maxSeries,
                    (Group: BrokerMeter.Other, Topic: BrokerMeter.Other))
                .Select(each => meter.Measure(each.Value, new("group", each.Key.Group), new("topic", each.Key.Topic)));
        });

    /// <summary>Call it periodically. One caller at a time.</summary>
    public async Task SampleAsync(CancellationToken stopping)
    {
        long collected = Volatile.Read(ref _collectedAt);
        _counts = collected != long.MinValue && time.GetElapsedTime(collected) < CollectorTimeout
            ? await CountAsync(stopping)
            : [];
    }

    private async Task<Dictionary<(string Group, string Topic), Count>> CountAsync(CancellationToken stopping)
    {
        ClusterImage image = cluster.Image;
        (string Group, TopicImage Topic)[] targets =
        [
            .. from coordinator in groups.All()
               from id in coordinator.Look(views => views.Ids()).Found ?? []
               let topic = image.GroupOf(id).WaitingLetters is { } name ? image.FindTopic(name) : null
               where topic is not null
               select (id, topic),
        ];
        var logs = await ranges.ReadLeadersAsync(cluster, targets.SelectMany(each => QueueContents.IdsOf(each.Topic)));
        Dictionary<(string Group, string Topic), Count> counts = [];
        (long began, int left) = (time.GetTimestamp(), MaxCountsPerRound);
        foreach ((string group, TopicImage topic) in
            targets.OrderBy(each => _counts.GetValueOrDefault((each.Group, each.Topic.Name))?.At))
        {
            // During an outage the last count stays. Zero would end an alert.
            Count? count = _counts.GetValueOrDefault((group, topic.Name));
            PartitionId[] ids = QueueContents.IdsOf(topic);
            if (ids.All(logs.ContainsKey))
            {
                (long Start, long End) log = (ids.Sum(id => logs[id].Start), ids.Sum(id => logs[id].End));
                if (log.Start == log.End)
                    count = new(0, log, began);
                else if (IsDue(count, log) && left-- > 0 && time.GetElapsedTime(began) < LagMonitor.Interval)
                    count = await TryCountAsync(group, topic, stopping) is { } found ? new(found, log, began) : count;
            }

            if (count is not null)
                counts[(group, topic.Name)] = count;
        }

        return counts;
    }

    private bool IsDue(Count? count, (long Start, long End) log) => count is null || count.Log != log
        || time.GetElapsedTime(count.At) >= (count.Waiting > 0 ? WaitingInterval : HandledInterval);

    private async Task<long?> TryCountAsync(string group, TopicImage topic, CancellationToken stopping)
    {
        CallContext call = CallContext.OfBroker(cluster.Self, stopping) with { Timeout = CountTimeout };
        Task<long> count = contents.CountDeadLettersAsync(call, group, topic);
        return await count.FailureAsync() is null ? await count : null;
    }

    /// <param name="Log">The sums of the partitions' start and end offsets.</param>
    private sealed record Count(long Waiting, (long Start, long End) Log, long At);
}
