using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Security;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring.Lag;

/// <summary>Measures the consumer groups that this broker coordinates. One measurement at a time.</summary>
/// <param name="maxPositions">Lagging positions beyond it count as offsets, but have no age and cannot stall.</param>
internal sealed partial class ConsumerLag(
    IClusterView cluster, GroupCoordinators groups, LogSampler logs, int maxPositions, ILogger logger)
{
    private const int MaxReads = 256;

    private Dictionary<string, Dictionary<TopicId, TopicReading>> _groups = [];

    /// <summary>The number of partitions that all groups read, which the cost of a measurement follows.</summary>
    public int Size { get; private set; }

    public async Task<IEnumerable<MeasuredLag>> MeasureAsync(long now, long stepMs)
    {
        (var earlier, _groups, Size) = (_groups, new(_groups.Count), 0);
        List<TopicOffsets> all = [];
        foreach (GroupCoordinator coordinator in groups.All())
        {
            foreach (GroupReads group in coordinator.Look(views => views.Reads()).Found ?? [])
                Begin(now, group, earlier.GetValueOrDefault(group.Id), all);
        }

        await logs.FetchAsync(now);
        int tracked = all.Sum(each => each.Reading.PositionCount);
        foreach ((TopicReading reading, TopicImage topic, var commits) in all)
        {
            tracked -= reading.PositionCount;
            int next = 0;
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                bool hasOffset = next < commits.Count && commits[next].Partition.Partition == index;
                long committed = hasOffset ? Math.Max(commits[next++].Offset, -1) : LaggingPosition.NoCommit;
                bool canTrack = tracked + reading.PositionCount < maxPositions;
                if (committed >= 0 || reading.CountsUncommitted)
                    reading.Add(now, stepMs, index, committed, logs.Sample(now, topic, index), canTrack);
                else
                    reading.Omit(index);
            }

            tracked += reading.PositionCount;
            if (reading.JustPassed > 0)
                LogSkipped(logger, AuditLog.Escape(reading.Group), reading.JustPassed, topic.Name);
        }

        await ReadRecordsAsync(now, all);
        return all.Select(each => each.Reading.End(now));
    }

    private void Begin(long now, GroupReads group, Dictionary<TopicId, TopicReading>? earlier, List<TopicOffsets> into)
    {
        (IReadOnlyCollection<string> subscribed, TimeSpan maxPollInterval) = group.Subscription();
        Dictionary<TopicId, TopicReading> readings = [];
        for (int first = 0, end = 0; first < group.Commits.Length; first = end)
        {
            string topic = group.Commits[first].Partition.Topic;
            while (end < group.Commits.Length && group.Commits[end].Partition.Topic == topic)
                end++;
            Add(topic, new(group.Commits, first, end - first));
        }

        foreach (string topic in subscribed)
            Add(topic, ArraySegment<(TopicPartition, long)>.Empty);
        foreach (TopicReading hung in earlier?.Values.Where(each => each.CountsUncommitted) ?? [])
            Add(hung.Topic, ArraySegment<(TopicPartition, long)>.Empty);
        if (readings.Count > 0)
            _groups[group.Id] = readings;

        void Add(string name, ArraySegment<(TopicPartition Partition, long Offset)> commits)
        {
            if (cluster.Image.FindTopic(name) is not { } topic || readings.ContainsKey(topic.Id))
                return;

            TopicReading reading = readings[topic.Id] = earlier?.GetValueOrDefault(topic.Id) ?? new(group.Id, name);
            reading.Begin(subscribed.Contains(name) ? maxPollInterval : null);
            into.Add(new(reading, topic, commits));
            Size += topic.Partitions.Count;
            for (int index = 0; reading.CountsUncommitted && index < topic.Partitions.Count; index++)
                logs.Sample(now, topic, index);
            foreach ((TopicPartition partition, _) in commits)
            {
                if (!reading.CountsUncommitted && (uint)partition.Partition < topic.Partitions.Count)
                    logs.Sample(now, topic, partition.Partition);
            }
        }
    }

    private async Task ReadRecordsAsync(long now, List<TopicOffsets> all)
    {
        List<(long Rank, PartitionId Id, LaggingPosition Position, SampledLog Log)> due = [];
        foreach ((TopicReading reading, TopicImage topic, _) in all.Where(each => each.Reading.PositionCount > 0))
        {
            foreach ((int index, (LaggingPosition position, SampledLog log)) in reading.Positions)
            {
                if (log.IsCurrent && position.ReadRank(now, log) is { } rank)
                    due.Add((rank, new(topic.Id, index), position, log));
            }
        }

        if (due is [])
            return;

        // Groups at the same position share a read.
        var reads = due.OrderBy(each => each.Rank).GroupBy(each => (each.Id, each.Position.Offset)).Take(MaxReads)
            .ToArray();
        var found = await logs.ReadAsync(reads.Select(each => each.Key));
        foreach (var read in reads)
        {
            foreach ((_, _, LaggingPosition position, SampledLog log) in read)
                position.ApplyRead(now, log, found.GetValueOrDefault(read.Key));
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Group {Group} has skipped up to {Count} records of {Topic}: they were deleted before it had committed them.")]
    private static partial void LogSkipped(ILogger logger, string group, long count, string topic);

    private readonly record struct TopicOffsets(
        TopicReading Reading, TopicImage Topic, ArraySegment<(TopicPartition Partition, long Offset)> Commits);
}
