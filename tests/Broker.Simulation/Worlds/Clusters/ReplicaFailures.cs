using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Time;
using Microsoft.Extensions.Logging;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// Injects exceptions into replicas, whose brokers quarantine and reopen them. A quarantine for any other exception is
/// a violation, so that it hides no bug.
/// </summary>
internal sealed class ReplicaFailures
{
    private const long Millisecond = EventQueue.TicksPerMillisecond;

    /// <summary>The delay before reopening doubles with each failure, and must stay within the recovery time.</summary>
    private const int MaxFailuresPerReplica = 3;

    private const int ReplicaFailedEvent = 2321;
    private const int CleanupFailedEvent = 3195;

    private readonly ClusterWorld _world;
    private readonly EventQueue _queue;
    private readonly Dictionary<(Life, PartitionId), int> _injected = [];
    private MachineFaults? _faults;
    private DiskTrap? _trap;

    public ReplicaFailures(ClusterWorld world)
    {
        (_world, _queue) = (world, world.Queue);
        foreach (BrokerSeat seat in world.Seats)
            seat.Pace.Changes += path => BeforeDiskOperation(seat, path);
    }

    /// <summary>The quarantines that brokers have logged.</summary>
    public int Quarantined { get; private set; }

    /// <summary>Those of them that began in a disk operation.</summary>
    public int QuarantinedOnDisk { get; private set; }

    /// <summary>The failed replicas that voted again without a restart of their broker.</summary>
    public int Reopened { get; private set; }

    public void Begin(MachineFaults faults)
    {
        _faults = faults;
        _queue.After(_queue.Draw(1, 1000 * Millisecond), _queue.World, "replica failure", () =>
        {
            if (!faults.IsRunning)
                return;

            Strike(_world.Seat(faults.Any().Id));
            Begin(faults);
        });
    }

    public void Logged(Life life, EventId id, Exception failure)
    {
        if (!life.IsAlive || id.Id is not (ReplicaFailedEvent or CleanupFailedEvent))
            return;

        if (failure is not InjectedBugException injected)
        {
            _world.Findings.Add($"{life.Name} quarantines a replica: {failure}");
        }
        else if (id.Id == ReplicaFailedEvent)
        {
            Quarantined++;
            QuarantinedOnDisk += injected.MayEndBroker ? 1 : 0;
        }
    }

    private static ReplicaHost? HostOf(BrokerSeat seat) => seat.IsUp ? seat.Node?.Replicas?.Host : null;

    private void Strike(BrokerSeat seat)
    {
        Replica[] replicas = [.. HostOf(seat)?.Replicas ?? []];
        if (replicas.Length == 0)
            return;

        Replica replica = replicas[_queue.Random.Next(replicas.Length)];
        int kind = _queue.Random.Next(4);
        if (kind < 3)
            _queue.After(1, seat.Life, "bug", () => Fail(seat, replica, isOnLoop: kind == 0));

        // After a failure, the trap hits the reopening or the catching up.
        if (kind >= 2)
            _trap = new DiskTrap(seat.Life, replica.Id) { OperationsLeft = _queue.Random.Next(1, 6) };
    }

    private void Fail(BrokerSeat seat, Replica replica, bool isOnLoop)
    {
        if (!TryInject(seat, replica.Id, isOnLoop ? "on its loop" : "outside its loop"))
            return;

        if (isOnLoop)
            replica.RunOnLoop(() => throw new InjectedBugException(mayEndBroker: false));
        else
            replica.Fail(new InjectedBugException(mayEndBroker: false));
        CountReopening(seat, seat.Life, replica);
    }

    private void BeforeDiskOperation(BrokerSeat seat, string path)
    {
        if (_trap is not { } trap || trap.Life != seat.Life
            || !path.StartsWith(trap.Directory, StringComparison.Ordinal) || --trap.OperationsLeft > 0)
        {
            return;
        }

        _trap = null;
        if (!TryInject(seat, trap.Partition, $"before it changes {path}"))
            return;

        _faults!.Later(_faults.Some(3000), seat.Start);
        throw new InjectedBugException(mayEndBroker: true);
    }

    private bool TryInject(BrokerSeat seat, PartitionId id, string place)
    {
        int earlier = _injected.GetValueOrDefault((seat.Life, id));
        if (!_faults!.IsRunning || earlier == MaxFailuresPerReplica)
            return false;

        _injected[(seat.Life, id)] = earlier + 1;
        _queue.Trace.Note(_queue.Now, seat.Name, $"{id} throws {place}");
        return true;
    }

    private void CountReopening(BrokerSeat seat, Life life, Replica failed) =>
        _queue.After(250 * Millisecond, life, "reopened?", () =>
        {
            if (failed.Owner.HasFailed && HostOf(seat)?.Find(failed.Id) != failed && seat.Counts(failed.Id))
                Reopened++;
            else if (_world.ReplicasOf(failed.Id).Contains(seat.Id))
                CountReopening(seat, life, failed);
        });

    /// <summary>Makes a later disk operation in a replica's directory throw.</summary>
    private sealed record DiskTrap(Life Life, PartitionId Partition)
    {
        public string Directory { get; } = $"/data/topics/{Partition}/";

        public int OperationsLeft { get; set; }
    }
}
