using Broker.Metadata;
using Broker.Server.Controller;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// One disk of a healthy cluster hangs or becomes slow. Its broker must lose every leadership within the deadline, in
/// every broker's view, and regain none. Every kind of operation must succeed before the disk recovers.
/// </summary>
internal sealed class StallTrial(ClusterWorld world)
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(4);

    /// <summary>For the metadata election and the leaders' reports, which do not shrink with the deadline.</summary>
    private static readonly TimeSpan Propagation = TimeSpan.FromSeconds(2);

    private readonly EventQueue _queue = world.Queue;
    private readonly BrokerSeat _victim =
        world.Seed % 2 == 1 ? world.Seat(world.MetadataLeader) : world.Seats[world.Seed / 2 % world.Seats.Count];

    private long _began;
    private Task? _verified;
    private bool _isOver;

    public string? Run()
    {
        // Groups hibernate, and earlier stalls leave the brokers' statistics.
        world.RunFor(2 * Deadline);
        bool isSlow = world.Seed % 3 == 0;
        _queue.Trace.Note(_began = _queue.Now, _victim.Name, isSlow ? "has a very slow disk" : "has a hung disk");
        if (isSlow)
            (_victim.Pace.SlowUntil, _victim.Pace.SlowFlush) = (long.MaxValue, Deadline.Ticks / 2);
        else
            _victim.Pace.HungUntil = long.MaxValue;
        if (_queue.Chance(0.5))
            world.Workload.Resume();

        // The checks are events, because the simulator's own loop does not get control while a disk operation waits.
        Check();
        _queue.RunUntil(long.MaxValue, () => _isOver);
        return world.Findings.First ?? world.Converge("after a stalled disk");
    }

    private void Check()
    {
        var elapsed = TimeSpan.FromTicks(_queue.Now - _began);
        if (elapsed > Deadline + Propagation)
        {
            if (Leaderships().FirstOrDefault() is { } kept)
                world.Findings.Add($"Liveness: {_victim.Name} leads {kept} {elapsed} after its disk stalled");
            world.Workload.Stop();
            if (world.Workload.IsIdle)
                _verified ??= world.Workload.Verify();
        }

        if (elapsed > Deadline + world.Options.Recovery)
        {
            world.Findings.Add($"Liveness: with a stalled disk on {_victim.Name}, "
                + (_verified is null ? world.Workload.Describe() : $"{world.Workload.Doing} does not finish"));
        }

        _isOver = world.Findings.First is not null || _verified is { IsCompleted: true };
        if (_isOver)
            (_victim.Pace.SlowUntil, _victim.Pace.HungUntil) = (0, 0);
        else
            _queue.After(50 * EventQueue.TicksPerMillisecond, _queue.World, "stall check", Check);
    }

    private IEnumerable<string> Leaderships()
    {
        if (world.MetadataLeader == _victim.Id)
            yield return "the metadata";
        foreach (BrokerSeat seat in world.Seats)
        {
            IClusterView view = seat.Cluster!;
            foreach (TopicImage topic in view.Image.Topics.Values)
            {
                for (int i = 0; i < topic.Partitions.Count; i++)
                {
                    if (view.LeaderOf(topic, i).Leader == _victim.Id)
                        yield return $"{topic.Name}-{i}, according to {seat.Name},";
                }
            }
        }
    }
}
