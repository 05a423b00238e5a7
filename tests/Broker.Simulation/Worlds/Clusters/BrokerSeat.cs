using System.Globalization;
using Broker.Metadata;
using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Simulation.Disks;
using Broker.Simulation.Metadata;
using Broker.Simulation.Network;
using Broker.Simulation.Time;
using Broker.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>A machine with a whole broker: the node as <c>broker serve</c> runs it, in a simulated environment.
/// </summary>
internal sealed class BrokerSeat : Machine
{
    private const string Root = "/data";

    private readonly ClusterWorld _world;
    private readonly List<SimulatedFileSystem> _before = [];
    private CancellationTokenSource _stop = new();
    private BrokerNode? _node;
    private MetadataMember? _metadata;
    private bool _isToStop;
    private bool _wasRestored;
    private int _mounts;
    private Life? _openedIn;
    private Incarnation _incarnation;
    private LiveOptions? _options;

    public BrokerSeat(ClusterWorld world, BrokerId id)
        : base(world, id, NewDisk(world.Queue)) => _world = world;

    /// <summary>They override <see cref="WorldOptions.Settings"/> from this broker's next start.</summary>
    public IReadOnlyList<string> Settings { get; set => (field, _options) = (value, null); } = [];

    /// <summary>Null while it is down.</summary>
    public BrokerNode? Node => _node;

    /// <summary>What it knows of the cluster; null while it is down or has not joined.</summary>
    public IClusterView? Cluster => IsUp ? _node?.Cluster : null;

    /// <summary>What it is to go by with that image.</summary>
    public BrokerOptions OptionsAt(ClusterImage image) =>
        (_options ??= new LiveOptions(SeatOptions.Of(_world, Id))).At(image);

    /// <summary>Not one that was told to stop and has not heard it yet, because it pauses.</summary>
    public bool IsReady => IsUp && !_isToStop && _node is { IsReady: true };

    public bool HasQuarantinedReplicas => QuarantinedReplicas.Length > 0;

    public PartitionId[] QuarantinedReplicas =>
        IsUp && _node?.Replicas?.Reconciler.Quarantine.Current() is [_, ..] all ? [.. all.Select(each => each.Id)] : [];

    /// <summary>It runs, and what is sent to it is heard.</summary>
    public bool IsThere => IsUp && Life.PausedUntil <= Queue.Now;

    /// <summary>How much of the metadata log it has; of its last life, if it does not run.</summary>
    public long MetadataIndex => _metadata?.Index ?? 0;

    /// <summary>
    /// Whether it is on the disk. What was there before the disk lost something counts: an answer may be on its way
    /// since then, and is no lie.
    /// </summary>
    public bool IsFlushed(PartitionId partition, byte[] token)
    {
        string directory = string.Create(CultureInfo.InvariantCulture, $"{Root}/topics/{partition}");
        return Disk.IsDurable(directory, token) || _before.Exists(disk => disk.IsDurable(directory, token));
    }

    /// <summary>Its replica of a partition runs and counts.</summary>
    public bool Counts(PartitionId partition) => IsUp && _node is { } node && node.Counts(partition);

    /// <summary>Its replica of a partition runs, and has nothing that may still be taken back.</summary>
    public bool IsLevel(PartitionId partition) => IsUp && _node is { } node && node.IsLevel(partition);

    /// <summary>Its replica of a partition answers readers although it knows of no leader.</summary>
    public bool ServesWithoutLeader(PartitionId partition) =>
        IsUp && _node is { } node && node.ServesWithoutLeader(partition);

    /// <summary>Of so many partitions that it leads replicas are being filled.</summary>
    public int Filling => IsUp && _node is { } node ? node.Filling : 0;

    /// <summary>What its replica of a partition goes by; null if it runs none.</summary>
    public TopicSettings? SettingsOf(PartitionId partition) => IsUp ? _node?.SettingsOf(partition) : null;

    /// <summary>What is on its disk is going to be lost, or some of it.</summary>
    public void RememberDisk() => _before.Add(Disk.Durable());

    /// <summary>Somebody puts in an empty disk.</summary>
    public void Wipe()
    {
        Disk = NewDisk(Queue);
        _metadata = null;
    }

    /// <summary>How often the broker has found its data directory rolled back, and given up its votes.</summary>
    public int Resets { get; private set; }

    /// <summary>Replaces the disk of a stopped broker with an earlier copy.</summary>
    public void Restore(SimulatedFileSystem snapshot)
    {
        (Disk, _metadata, _wasRestored) = (snapshot, null, true);
        _mounts++;
    }

    /// <summary>Kills the broker and discards its volume's page cache, without a reboot.</summary>
    public void ReattachVolume()
    {
        Kill();
        Disk.Crash();
        Disk.Restart();
        _mounts++;
    }

    /// <summary>SIGTERM: it hands over what it leads, and ends.</summary>
    public void Stop()
    {
        if (!IsUp)
            return;

        Queue.Trace.Note(Queue.Now, Name, "is told to stop");
        _isToStop = true;
        CancellationTokenSource stop = _stop;
        Queue.After(1, Life, "stop", stop.Cancel);
    }

    /// <summary>Stops or kills the broker, or takes its power or its volume, and waits until it is down.</summary>
    public void EndAtRandom()
    {
        Action[] ways = [Stop, Kill, PowerOff, ReattachVolume];
        ways[Queue.Random.Next(ways.Length)]();
        _world.RunUntil(_world.Options.Recovery, () => !IsUp);
    }

    protected override async Task LiveAsync(Life life)
    {
        var files = new LifeFileSystem(Disk, life);
        var time = new SimulatedTime(Queue, life);
        ILoggerFactory loggers = _world.ReplicaFailures is { } failures
            ? new TraceLoggers(Queue, Name, (id, failure) => failures.Logged(life, id, failure))
            : Queue.Trace.IsOn ? new TraceLoggers(Queue, Name) : NullLoggerFactory.Instance;
        _stop = new CancellationTokenSource();
        var environment = new BrokerEnvironment(
            new SimulatedScheduler(Queue, life), (options, _, _, _) => OpenMetadataAsync(options, life, time))
        {
            Time = time,
            Files = files,
            NewMeter = _world.Meters.Create,
            BootId = BootId,
            MountOf = _ => $"{_mounts}",
            PeerNetwork = _world.Network.For(Id, life),
            Listen = _ => _world.ClientNetwork.Listen(Id, life),
            Random = new Random(Queue.Random.Next()),
            Loggers = loggers,
            Limits = new(_world.Options.HeapBytes, int.MaxValue),
            Replicas = _world.HostOptions,
            SamplesLag = _world.Options.SamplesLag,
            QuarantinesFailedReplicas = _world.ReplicaFailures is not null,
            Mesh = _world.MeshOptionsOf(Id.Value),
        };
        var node = new BrokerNode(
            SeatOptions.Of(_world, Id), _world.Bucket?.Attach(environment, Id, life) ?? environment);
        _node = node;
        await RunAsync(node);
        Queue.After(1, Queue.World, "exits", () =>
        {
            if (Life == life)
                Kill();
        });
    }

    protected override void Starting()
    {
        _node = null;
        _isToStop = false;
        _world.ClientNetwork.PowerOn(Id);
    }

    protected override void Ended() => _node = null;

    protected override void ProcessGone() => _world.ClientNetwork.ProcessGone(Id);

    protected override void PoweredOff() => _world.ClientNetwork.PowerOff(Id);

    private async Task RunAsync(BrokerNode node)
    {
        try
        {
            await node.RunAsync(_stop.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Told to stop before it was up.
        }
        catch (StorageException stalled) when (stalled.Message.Contains("cut short", StringComparison.Ordinal))
        {
            Queue.Trace.Note(Queue.Now, Name, stalled.Message);
        }
        catch (StorageFullException full) when (!node.Ready.IsCompleted)
        {
            // Without room it does not start, and says so; the operator makes room and starts it again.
            Queue.Trace.Note(Queue.Now, Name, $"does not start: {full.Message}");
        }
    }

    // What it had is still on its disk, but how much of it is committed it may have to hear again.
    private async ValueTask<IMetadataLog> OpenMetadataAsync(QuorumOptions options, Life life, TimeProvider time)
    {
        // A process opens the log again after a reset, and after its metadata has expired.
        if (_openedIn == life && options.Registered != _incarnation)
            Resets++;
        if (Resets > 0 && !_wasRestored)
            _world.Findings.Add($"{Name} gave up its votes, although its disk was not rolled back");
        (_openedIn, _incarnation) = (life, options.Registered);
        await Task.Delay(TimeSpan.FromMilliseconds(Queue.Draw(1, 50)), time);
        long index = Queue.Chance(0.5) ? 0 : Queue.Draw(0, MetadataIndex);
        var member = new MetadataMember(Queue, _world.Metadata, life, Id, index);
        _metadata = member;
        _world.Metadata.Join(member);
        return member;
    }
}
