using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Health;
using Broker.Server.Node;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Storage.Inspection;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Discards;

/// <summary>
/// Five brokers with default cleanup intervals. Brokers 3 to 5 have small disks, a topic that fills them, and a
/// neighbouring topic. A segment of the default size is three times as large as the space that a full disk has left.
/// </summary>
internal sealed class SmallDiskScenario : IDisposable
{
    public const string Name = "t";
    public const int Capacity = 6 << 20, ValueBytes = 12_000;

    private const int Reserve = 512 << 10;

    private readonly Destination _neighbour;

    /// <summary>Each key's last acknowledged value. Values count up, and a refused write may still be stored.</summary>
    private readonly SortedDictionary<int, int> _latest = [];
    private int _writes;

    /// <param name="capacities">Of brokers 3 to 5.</param>
    public SmallDiskScenario(
        int seed, string[] configs, int partitions = 1, int[]? capacities = null, TextWriter? trace = null)
    {
        var options = new WorldOptions
        {
            Brokers = 5,
            HasNemesis = false,
            HasClients = false,
            HasDefaultCleanup = true,
            HasTiering = configs.Contains("remote.storage.enable=true"),
            DiskReserveBytes = Reserve,
            JournalBytes = seed % 2 * (64 << 10),
            MostEvents = 10_000_000,
            Settings = ["offsets.topic.replication.factor=5"],
        };
        var world = new ClusterWorld(seed, options, trace);
        Holders = [.. world.Seats.Skip(2)];
        for (int i = 0; i < Holders.Length; i++)
            Holders[i].Disk.Capacity = capacities?[i] ?? Capacity;
        Routed = new RoutedWorld(world);
        _neighbour = Create("neighbour", 1, []);
        Topic = Create(Name, partitions, configs);
        Wait(2);
    }

    public RoutedWorld Routed { get; }

    public ClusterWorld World => Routed.World;

    public Destination Topic { get; }

    public BrokerSeat[] Holders { get; }

    public int Acknowledged { get; private set; }

    /// <summary>A broker that reaches the topic during a pause.</summary>
    public BrokerId Entry => Holders.First(seat => seat.IsUp).Id;

    public NodeServices Services => World.Seat(Entry).Node!.Services!;

    public static HealthCondition? DiskFullOn(BrokerSeat seat) =>
        seat.Node!.Services!.Health.Current(seat.Cluster!.Image).SingleOrDefault(each => each.Kind == "disk_full");

    public void Wait(double seconds) => World.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Kills two of the three metadata voters.</summary>
    public void PauseDeletion()
    {
        World.Seats[0].Kill();
        World.Seats[1].Kill();
        Wait(5);
    }

    public void StartAll() => Routed.Until(() =>
    {
        foreach (BrokerSeat seat in World.Seats)
            seat.Start();
        return World.AllReady();
    });

    /// <summary>Writes until a record is refused.</summary>
    /// <param name="livePercent">The share of records whose key is never written again.</param>
    public void Fill(int livePercent = 0)
    {
        while (TryWrite(_writes * livePercent % 100 < livePercent ? _writes : -1 - (_writes % Topic.Partitions)))
            Assert.True(_writes * ValueBytes < 3 * Capacity, "the disks do not fill");
        Assert.Contains(Holders, seat => DiskFullOn(seat) is not null);
    }

    public bool TryWrite(int key, int keyBytes = sizeof(int), bool isTombstone = false)
    {
        byte[] name = new byte[keyBytes], value = new byte[ValueBytes];
        BitConverter.TryWriteBytes(name, key);
        BitConverter.TryWriteBytes(value, ++_writes);
        OutgoingRecord record = isTombstone ? new(name, null) : new(name, value);
        if (!TryProduce(Topic, record with { Partition = Math.Abs(key) % Topic.Partitions }))
            return false;

        if (!isTombstone)
            _latest[key] = _writes;
        Acknowledged++;
        return true;
    }

    public List<IncomingRecord> Read() => Routed.ReadAll(Entry, Topic);

    public void Move(params ImmutableArray<BrokerId> target) => Assert.Null(Routed.Run(
        Entry, () => Services.Controller.ReassignAsync([new(Name, 0, target)], Caller.Timeout, default))[0].Refusal);

    public void AssertKeysKept()
    {
        ILookup<int, int> found = Read().Where(record => record.Value is not null).ToLookup(
            record => BitConverter.ToInt32(record.Key!.Value.Span),
            record => BitConverter.ToInt32(record.Value!.Value.Span));
        Assert.DoesNotContain(_latest, each => found[each.Key].LastOrDefault() < each.Value);
    }

    /// <summary>All disks get space, every replica of the neighbour stores a record, and no file is corrupt.</summary>
    public void AssertRecovers()
    {
        for (int seconds = 0; Holders.Any(seat => !seat.IsReady || DiskFullOn(seat) is not null); seconds++)
        {
            Assert.Null(World.Findings.First);
            Assert.True(seconds < 120, $"the disks stay at {string.Join(", ", Holders.Select(PercentOf))}%");
            Wait(1);
        }

        Routed.Until(() => World.LeaderOf(new(_neighbour.Id, 0)) != BrokerId.None);
        Assert.True(TryProduce(_neighbour, new(null, new byte[100])), "the neighbour refuses writes");
        Routed.Until(() => Holders.All(seat => seat.IsLevel(new(_neighbour.Id, 0))));
        foreach (BrokerSeat seat in Holders)
        {
            Assert.All(LogVerify.Run(seat.Disk.Present(), ["/data"]).Replicas, replica =>
                Assert.DoesNotContain(replica.Problems, problem => problem.IsError));
        }

        Assert.Null(World.Findings.First);

        static long PercentOf(BrokerSeat seat) => 100 * seat.Disk.UsedBytes / seat.Disk.Capacity;
    }

    public void Dispose() => Routed.Dispose();

    private bool TryProduce(Destination topic, OutgoingRecord record) => Routed.Run(Entry, async () =>
    {
        using ICallerSession session =
            World.Seat(Entry).Node!.Host!.Router.Open(Caller with { Timeout = TimeSpan.FromSeconds(8) });
        return (await session.ProduceAsync(topic, [record]))[0].Error is null;
    });

    private Destination Create(string name, int partitions, string[] configs)
    {
        ImmutableArray<BrokerId> ids = [.. Holders.Select(seat => seat.Id)];
        PartitionAssignment Rotated(int index) => new(index, [.. ids[(index % 3)..], .. ids[..(index % 3)]]);
        var spec = new TopicWish(
            name, TopicId.Empty, -1, -1, [.. Enumerable.Range(0, partitions).Select(Rotated)],
            [.. configs.Select(each => each.Split('=')).Select(at => KeyValuePair.Create(at[0], (string?)at[1]))]);
        var created = Routed.Run(Entry, () => Services.TopicService.CreateAsync(Caller, [spec], false));
        Assert.Equal(ErrorCode.None, created[0].Code);
        return Routed.Run(Entry, async () => await Routed.Open(Entry).ResolveAsync(name, AclOperation.Describe)).Value!;
    }
}
