using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Compacts this broker's logs, independently of the other replicas: the dirtiest first, one on each lane. Any thread.
/// </summary>
internal sealed class Compactor : IDisposable
{
    private readonly CompactionSchedule _schedule;
    private readonly CompactionLane[] _lanes;

    public Compactor(
        CompactionTargets targets, ReplicaHostOptions options, IScheduler scheduler, LaneServices services, ILogger log)
    {
        _schedule = new CompactionSchedule(options, services.Time);
        var backlog = new CompactionBacklog(services.Time);
        _lanes = [.. Enumerable.Range(0, options.CompactionThreads).Select(number => new CompactionLane(
            number, targets, _schedule, backlog, options, scheduler, services, log))];
        if (_lanes.Length > 1)
            _schedule.Changed += Wake;
        services.Metrics.Compaction.Backlog = backlog;
        Array.ForEach(_lanes, static lane => lane.Start());
    }

    /// <summary>Sets the throttle of all lanes together.</summary>
    public void Pace(long bytesPerSecond) => _schedule.SetRate(bytesPerSecond);

    /// <summary>Call when the disk has filled up, which shortens the current pause.</summary>
    public void Wake() => Array.ForEach(_lanes, static lane => lane.Wake());

    public void Dispose() => Array.ForEach(_lanes, static lane => lane.Dispose());
}
