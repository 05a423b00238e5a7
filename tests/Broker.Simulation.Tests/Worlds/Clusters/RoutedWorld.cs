using System.Text;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Configuration;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Whole simulated brokers without faults or clients, for code that uses their routers.</summary>
internal sealed class RoutedWorld : IDisposable
{
    public static readonly CallContext Caller =
        new(Principal.Anonymous, "10.0.0.1", "test", "", default) { Timeout = TimeSpan.FromSeconds(20) };

    public RoutedWorld(
        int seed = 1, bool isTiered = false, long reserveBytes = 0, int brokers = 3, BackupOptions? backup = null,
        bool hasAcls = false, long heapBytes = long.MaxValue)
    {
        World = new ClusterWorld(seed, new WorldOptions
        {
            Brokers = brokers,
            HasNemesis = false,
            HasClients = false,
            HasTiering = isTiered,
            HasAcls = hasAcls,
            DiskReserveBytes = reserveBytes,
            HeapBytes = heapBytes,
        });
        if (backup is not null)
            (World.Bucket!.HasBackups, World.Bucket.Backup) = (true, backup);
        World.StartAll();
        Until(World.AllReady);
    }

    /// <summary>Starts the brokers of a prepared cluster.</summary>
    public RoutedWorld(ClusterWorld world)
    {
        World = world;
        World.StartAll();
        Until(World.AllReady);
    }

    public ClusterWorld World { get; }

    public static OutgoingRecord[] Records(params IEnumerable<string> values) =>
        [.. values.Select(value => new OutgoingRecord(null, Encoding.UTF8.GetBytes(value)))];

    public static string ValueOf(IncomingRecord record) => Encoding.UTF8.GetString(record.Value!.Value.Span);

    public static string[] Values(FetchResult result)
    {
        Assert.Null(result.Error);
        return [.. result.Records.Select(ValueOf)];
    }

    public static Receipt[] Receipts(FetchResult result) => [.. result.Records.Select(record => record.Receipt)];

    public ICallerSession Open(BrokerId broker, LockLifetime locks = LockLifetime.Session) =>
        World.Seat(broker).Node!.Host!.Router.OpenWorker(Caller, locks);

    /// <summary>Starts code in a broker's process. Sessions of that broker must be used only there.</summary>
    public Task<T> Start<T>(BrokerId broker, Func<Task<T>> code)
    {
        Task<T>? started = null;
        World.Queue.After(1, World.Seat(broker).Life, "test", () => started = code());
        Until(() => started is not null);
        return started!;
    }

    public Task<TOut> Start<TIn, TOut>(BrokerId broker, AdminOperation<TIn, TOut> operation, TIn request)
        where TIn : class
        where TOut : class =>
        Start(broker, () => World.Seat(broker).Node!.Services!.Admin.RunAsync(Caller, operation, request));

    public T Finish<T>(Task<T> task)
    {
        Until(() => task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }

    public T Run<T>(BrokerId broker, Func<Task<T>> code) => Finish(Start(broker, code));

    public void Do(BrokerId broker, Action code) => Run(broker, () =>
    {
        code();
        return Task.FromResult(true);
    });

    public void Until(Func<bool> holds) =>
        Assert.True(World.RunUntil(TimeSpan.FromMinutes(2), holds), World.Findings.First ?? "timed out");

    /// <summary>Call it in the broker's process.</summary>
    public Task DelayAsync(BrokerId broker, int milliseconds) => Task.Delay(
        TimeSpan.FromMilliseconds(milliseconds), new SimulatedTime(World.Queue, World.Seat(broker).Life));

    /// <summary>Returns once every running broker knows the topic and its leaders.</summary>
    /// <param name="localMs">With tiering, how long records stay local. By default they are evicted at once.</param>
    public Destination Create(
        string name, int partitions = 1, bool isQueue = true, int? localMs = null, short replicas = 3,
        KeyValuePair<string, string?>[]? configs = null)
    {
        BrokerId first = World.Seats[0].Id;
        KeyValuePair<string, string?> local =
            localMs is null ? new("local.retention.bytes", "0") : new("local.retention.ms", $"{localMs}");
        KeyValuePair<string, string?>[] tiering = World.Bucket is null
            ? []
            : [new("remote.storage.enable", "true"), new("segment.bytes", "2048"), local];
        var spec = new TopicWish(
            name, TopicId.Empty, partitions, replicas, [],
            [new(QueueConfigs.IsQueue, $"{isQueue}"), .. tiering, .. configs ?? []]);
        var topics = World.Seat(first).Node!.Services!.TopicService;
        Assert.Equal(ErrorCode.None, Run(first, () => topics.CreateAsync(Caller, [spec], false))[0].Code);
        Until(() => World.Seats.Where(seat => seat.IsUp).All(seat => seat.Cluster!.Image.FindTopic(name) is { } topic
            && topic.Partitions.All(partition => partition.Leader != BrokerId.None)));
        return Run(first, async () => await Open(first).ResolveAsync(name, AclOperation.Describe)).Value!;
    }

    public BrokerId LeaderOf(Destination topic, int partition = 0) => World.LeaderOf(new(topic.Id, partition));

    /// <summary>The brokers that do not lead the topic's first partition.</summary>
    public (BrokerId, BrokerId) FollowersOf(Destination topic) =>
        World.Seats.Select(seat => seat.Id).Where(id => id != LeaderOf(topic)).ToArray() is [var one, var other]
            ? (one, other)
            : throw new InvalidOperationException("The partition has no leader.");

    public void Produce(BrokerId broker, Destination topic, params IEnumerable<string> values) => Assert.All(
        Run(broker, () => Open(broker).ProduceAsync(topic, Records(values))), result => Assert.Null(result.Error));

    /// <summary>Settles up to four jobs, lets their dead letters be written, and returns the jobs.</summary>
    public string[] Work(BrokerId broker, Destination queue, Settlement outcome) =>
        Run(broker, async () =>
        {
            using ICallerSession worker = Open(broker);
            FetchResult jobs = await worker.ReceiveAsync(queue, queue.Name, new(4, Caller.Timeout), default);
            await worker.SettleAsync(queue.Name, Receipts(jobs), outcome);
            await DelayAsync(broker, 6000);
            return Values(jobs);
        });

    public List<IncomingRecord> ReadAll(BrokerId broker, Destination topic) => Run(broker, async () =>
    {
        using ICallerSession session = Open(broker);
        ReadPosition[] positions = (await session.FindOffsetsAsync(topic, ReadPosition.Earliest)).Value!;
        List<IncomingRecord> all = [];
        for (FetchResult? page = null; page is not { IsCaughtUp: true }; all.AddRange(page.Records))
        {
            page = await session.ReadAsync(topic, positions, new(300, TimeSpan.Zero), CancellationToken.None);
            Assert.Null(page.Error);
        }

        return all;
    });

    /// <summary>Stops or kills the first partition's leader, and waits for the next.</summary>
    public void EndLeader(Destination topic, bool isPlanned)
    {
        BrokerId old = LeaderOf(topic);
        if (isPlanned)
            World.Seat(old).Stop();
        else
            World.Seat(old).Kill();
        Until(() => LeaderOf(topic) is var next && next != old && next != BrokerId.None);
    }

    /// <summary>Starts the broker if it has ended, and waits until all are ready.</summary>
    public void Restart(BrokerId broker) => Until(() =>
    {
        World.Seat(broker).Start();
        return World.AllReady();
    });

    public void InjectFaults(BrokerId entry, BrokerId[] others, Random random)
    {
        for (int fault = 0; fault < 4; fault++)
        {
            World.RunFor(TimeSpan.FromMilliseconds(random.Next(100, 400)));
            BrokerId victim = others[fault % 2];
            int kind = random.Next(4);
            if (kind == 0)
                World.Seat(victim).Kill();
            else if (kind == 1)
                World.Seat(victim).Stop();
            else if (kind == 2)
                World.Network.Reset(entry);

            // The victim still receives and appends writes, and its responses are delayed.
            foreach (BrokerId to in others.Append(entry).Where(to => kind == 3 && to != victim))
                World.Network.Cut(victim, to);
            World.RunFor(TimeSpan.FromMilliseconds(kind == 2 ? 0 : random.Next(200, 2500)));
            World.Network.MendAll();
            Restart(victim);
        }
    }

    public void Dispose() => World.End();
}
