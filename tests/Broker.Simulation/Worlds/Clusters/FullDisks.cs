using System.Globalization;
using Broker.Model;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// Disks run out of room just as a replica is built on them, at any step of that: one that is new there, that moves
/// there, or that begins anew. Not a byte is left, or a few are; after a moment or some seconds there is room again.
/// </summary>
internal sealed class FullDisks(ClusterWorld world, MachineFaults faults)
{
    private const int MostSteps = 40;
    private const int FewBytes = 4000;
    private const long Pause = 1000 * EventQueue.TicksPerMillisecond;

    private readonly EventQueue _queue = world.Queue;
    private int _steps;

    public void Begin()
    {
        foreach (BrokerSeat seat in world.Seats)
            seat.Pace.Changes += path => Changes(seat, path);
        Next();
    }

    private void Next() => _queue.After(_queue.Draw(1, Pause), _queue.World, "fill", () =>
    {
        if (!faults.IsRunning)
            return;

        if (_steps == 0)
            _steps = _queue.Random.Next(1, MostSteps);
        Next();
    });

    private void Changes(BrokerSeat seat, string path)
    {
        if (_steps > 0 && faults.IsRunning && IsBuilt(seat, path) && --_steps == 0)
            faults.FillDisk(seat, _queue.Chance(0.5) ? 0 : FewBytes);
    }

    // /data/topics/TOPIC/PARTITION, or a file there.
    private bool IsBuilt(BrokerSeat seat, string path)
    {
        string[] parts = path.Split('/');
        if (parts.Length < 5 || !TopicId.TryParse(parts[3], out TopicId topic))
            return false;

        var id = new PartitionId(topic, int.Parse(parts[4], CultureInfo.InvariantCulture));
        return !seat.Counts(id) || world.Metadata.Image.FindPartition(id) is { Reassignment: not null };
    }
}
