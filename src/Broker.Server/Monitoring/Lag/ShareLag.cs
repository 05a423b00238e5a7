using Broker.Model;
using Broker.Protocol.Admin.Lag;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues;

namespace Broker.Server.Monitoring.Lag;

/// <summary>Measures the share groups in the partitions that this broker leads. One measurement at a time.</summary>
/// <param name="keepFrom">The first offset of a partition that retention must keep.</param>
internal sealed class ShareLag(
    IClusterView cluster, ShareReplicas shares, LogSampler logs, Func<PartitionId, Offset?> keepFrom, TimeProvider time)
{
    private static readonly TimeSpan ReadWait = TimeSpan.FromMilliseconds(500);

    private Dictionary<(string Group, string Topic), TrendWindow> _trends = [];
    private Task _reading = Task.CompletedTask;

    public async Task<IEnumerable<MeasuredLag>> MeasureAsync(long now, CancellationToken token)
    {
        // A slow disk delays an age until the next measurement, and not the other figures.
        if (_reading.IsCompleted)
            await (_reading = FindOldestAsync()).WithinAsync(ReadWait, time, token);

        (var earlier, _trends) = (_trends, []);
        return [.. shares.Led().GroupBy(share => (share.Group, share.Topic)).Select(led => Measure(now, led, earlier))];
    }

    private async Task FindOldestAsync()
    {
        foreach (SharePartition share in shares.Led().Where(each => each.Describe().Backlog > 0).ToArray())
        {
            await BacklogCounter.FindGapsAsync(share);
            await share.Reader.FindOldestAsync();
        }
    }

    private MeasuredLag Measure(
        long now, IGrouping<(string Group, string Topic), SharePartition> led,
        Dictionary<(string Group, string Topic), TrendWindow> earlier)
    {
        (long backlog, long delayed, long ageMs, long? leftMs) = (0, 0, 0, null);
        (bool isRunning, bool isNearDeletion) = (false, false);
        foreach (SharePartition share in led)
        {
            ShareStateResult state = share.Describe();
            if (state.Backlog <= 0)
                continue;

            (backlog, delayed) = (backlog + state.Backlog, delayed + state.Delayed);
            ageMs = Math.Max(ageMs, state.OldestAgeMs);
            isRunning |= state.IdleMs < TopicReading.LimitMs;
            long? left = RetentionLeftMs(now, share.Store.Id, state);
            leftMs = left < leftMs ? left : leftMs ?? left;
            isNearDeletion |= MeasuredLag.IsNearDeletion(state.OldestAgeMs, left);
        }

        // The oldest job may be a delayed one, whose age says nothing about the workers.
        string? trend = backlog == delayed ? LagStatus.CaughtUp
            : !isRunning ? LagStatus.Stopped
            : (_trends[led.Key] = earlier.GetValueOrDefault(led.Key) ?? new())
                .Add(now, delayed > 0 ? TrendWindow.KeepsUpMs + 1 : ageMs, backlog - delayed);
        return new(led.Key.Group, led.Key.Topic, IsShare: true, backlog, new(ageMs, trend, leftMs))
        {
            IsRunning = isRunning,
            IsAtRisk = isNearDeletion && MeasuredLag.IsLosingGround(trend),
        };
    }

    private long? RetentionLeftMs(long now, PartitionId id, ShareStateResult state) =>
        cluster.Image.FindTopic(id.Topic) is not { } topic || keepFrom(id)?.Value <= state.StartOffset
            ? null
            : logs.Sample(now, topic, id.Index).RetentionLeftMs(now, state.StartOffset, now - state.OldestAgeMs);
}
