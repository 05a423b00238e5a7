using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Discarding;

namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// Samples the partitions that groups read, from a local in-sync replica or with one call to each leader. It wakes no
/// Raft group. One measurement at a time.
/// </summary>
internal sealed class LogSampler(IClusterView cluster, OffsetRanges ranges, DiscardGate gate)
{
    private readonly List<(PartitionId Id, BrokerId Leader, SampledLog Log)> _remote = [];
    private readonly Dictionary<TopicId, RetentionLimits> _retention = [];
    private Dictionary<PartitionId, SampledLog> _logs = [];
    private Dictionary<PartitionId, SampledLog> _earlier = [];

    /// <summary>Begins a measurement. The partitions that the previous one did not need are forgotten.</summary>
    public void Begin()
    {
        (_earlier, _logs) = (_logs, _earlier);
        _logs.Clear();
        _retention.Clear();
    }

    /// <summary>A partition of another broker is current only after <see cref="FetchAsync"/>.</summary>
    public SampledLog Sample(long now, TopicImage topic, int index)
    {
        PartitionId id = new(topic.Id, index);
        if (_logs.TryGetValue(id, out SampledLog? log))
            return log;

        _logs[id] = log = _earlier.GetValueOrDefault(id) ?? new();
        (log.IsCurrent, log.Gaps, log.Retention) = (false, cluster.Image.GapsOf(id), RetentionOf(id));
        BrokerId leader = cluster.LeaderOf(topic, index).Leader;
        if ((leader == cluster.Self || topic.Partitions[index].InSync.Contains(cluster.Self))
            && ranges.Local(id) is { } bounds)
        {
            log.Update(now, bounds);
        }
        else if (leader != cluster.Self && cluster.IsAlive(leader))
        {
            _remote.Add((id, leader, log));
        }

        return log;
    }

    public async Task FetchAsync(long now)
    {
        var byLeader = _remote.GroupBy(each => each.Leader).ToArray();
        _remote.Clear();
        await Waiting.AllAsync(Array.ConvertAll(byLeader, async led =>
        {
            var found = await ranges.FetchAsync(led.Key, led.Select(each => each.Id));
            foreach ((PartitionId id, _, SampledLog log) in led)
            {
                if (found.TryGetValue(id, out OffsetRanges.Bounds? bounds))
                    log.Update(now, bounds);
            }
        }));
    }

    /// <summary>Finds the records at some positions, with one call to each leader.</summary>
    public async Task<Dictionary<(PartitionId Id, long Offset), FirstRecord>> ReadAsync(
        IEnumerable<(PartitionId Id, long Offset)> positions)
    {
        Task<Dictionary<(PartitionId, long), FirstRecord>>[] reads =
        [
            .. from position in positions.Distinct()
               let topic = cluster.Image.FindTopic(position.Id.Topic)
               where topic is not null
               group position by cluster.LeaderOf(topic, position.Id.Index).Leader into led
               where cluster.IsAlive(led.Key)
               select ranges.FindRecordsAsync(led.Key, [.. led]),
        ];
        await Waiting.AllAsync(reads);
        return reads.SelectMany(each => each.Result).ToDictionary();
    }

    private RetentionLimits RetentionOf(PartitionId id)
    {
        if (!_retention.TryGetValue(id.Topic, out RetentionLimits limits))
        {
            _retention[id.Topic] = limits = gate.RulesOf(id) is { Settings.Deletes: true } rules
                ? new(rules.OlderThan, rules.Settings.RetentionBytes)
                : RetentionLimits.None;
        }

        return limits;
    }
}
