using System.Globalization;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Compaction;
using Broker.Server.Configuration;
using Broker.Simulation.Clients;
using Broker.Simulation.Invariants;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Metadata;
using Broker.Simulation.Network;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// Whole brokers: the nodes as they are, over simulated disks, wires and metadata group, with clients that speak
/// Kafka's protocol to them.
/// </summary>
internal sealed class ClusterWorld : World
{
    /// <summary>Of __consumer_offsets.</summary>
    internal const int OffsetsPartitions = 2;

    /// <summary>Brokers 1 to 3 vote in the metadata group.</summary>
    internal const int Voters = 3;

    private readonly List<BrokerSeat> _seats = [];
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(1);

    private readonly ReducedTargets _reduced = new();
    private readonly GroupWatch _groups;
    private readonly long[] _downAt;
    private readonly long[] _impairedAt;
    private readonly Dictionary<PartitionId, long> _quarantinedAt = [];

    public ClusterWorld(int seed, WorldOptions options, TextWriter? lines = null)
        : base(seed, options, lines)
    {
        BrokerId[] brokers = [.. Enumerable.Range(1, options.Brokers).Select(id => new BrokerId(id))];
        ClientNetwork = new ClientNetwork(Queue) { Delay = Queue.Draw(500, 20_000) };
        if (options.IsDistant)
            (Network.Distance, Network.LookupTime) = (TimeSpan.FromMilliseconds(75), TimeSpan.FromMilliseconds(1850));
        var drained = new DrainedGetsNothing(Findings);
        Metadata = new MetadataGroup(Queue, [.. brokers.Take(Voters)], Reaches)
        {
            FoundingLevel = options.FoundingLevel ?? SeatOptions.FoundingLevelOf(options, seed),
            HasHungDisk = broker => Seat(broker).Pace.IsHung,
            Committed = (entry, before) =>
            {
                drained.Committed(entry.Records, before, entry.Image);
                _reduced.Committed(entry.Records, before);
            },
        };
        HasLosses = options.HasLosses ?? (options.HasNemesis && seed % 5 == 3);
        HostOptions = SeatOptions.WithScrub(this, DrawHostOptions()) with
        {
            BulkWriters = Seed % 6 == 0 ? 3 : 1,
            CompactionThreads = Seed % 4 == 2 ? 3 : 1,
        };
        TailCacheBytes = Queue.Draw(0, 32) << 10;
        Leadership = SeatOptions.LeadershipOf(seed);
        foreach (BrokerId id in brokers)
            _seats.Add(new BrokerSeat(this, id));
        Tears = options.LosesABroker ? new TornTails(() => Queue.Now) : null;
        foreach (BrokerSeat seat in _seats)
            seat.Disk.Torn = path => Tears?.Torn(seat.Id, path);
        Losses = new DiskLosses(this);
        Faults = new ClusterNemesis(this);
        if (options.HasQuarantine ?? (options.HasNemesis && seed % 11 is 2 or 5 or 8))
            ReplicaFailures = new ReplicaFailures(this);
        _groups = new GroupWatch(this);
        Network.FrameSent = _groups.Sent;
        Invariants = new ClientInvariantSet(Findings, Queue, FlushedCopies);
        Bucket = options.HasTiering ? new SimulatedBucket(this) : null;
        Workload = new Workload(this);
        _downAt = [.. Enumerable.Repeat(long.MinValue / 2, brokers.Length + 1)];
        _impairedAt = [.. _downAt];
        Queue.Happened = _ => Count();
    }

    public override int Acknowledged => Workload.Acknowledged;

    public ClientNetwork ClientNetwork { get; }

    public ReplicaHostOptions HostOptions { get; }

    public long TailCacheBytes { get; }

    public LeadershipOptions Leadership { get; init; }

    /// <summary>How many partitions each leader copies to new replicas at a time.</summary>
    public int MovesAtOnce { get; init; } = 8;

    /// <summary>
    /// Segments are short, some topics keep little, and a client deletes records: in every other world, and not drawn,
    /// so that the others are as they would be without.
    /// </summary>
    internal bool HasShortLogs => Seed % 2 == 1;

    /// <summary>
    /// Consumers stand beside brokers, and read from these: in every third world, and not drawn either.
    /// </summary>
    internal bool HasRacks => Seed % 3 == 1;

    /// <summary>Disks lose what they had, and every topic has copies enough to make up for that.</summary>
    public bool HasLosses { get; }

    /// <summary>
    /// How many replicas a partition may get by moving. Who loses its disk has to find a majority of the others; where
    /// a broker is to leave, there has to be room on those; and where one goes for good, two that become three are
    /// stuck without it.
    /// </summary>
    internal (int Fewest, int Most)? ReplicaCounts => Options.LosesABroker || !Options.HasOperators
        ? null
        : (HasLosses ? 3 : 1, Options.Brokers - (Options.HasDrains ? 1 : 0));

    /// <summary>
    /// Disks have no room just as replicas are built on them: in every other world in which there is much of that.
    /// </summary>
    internal bool HasFullDisks => (HasLosses || Options is { HasMoves: true, HasNemesis: true }) && Seed % 4 < 2;

    internal MetadataGroup Metadata { get; }

    internal ClientInvariantSet Invariants { get; }

    internal IReadOnlyList<BrokerSeat> Seats => _seats;

    internal Workload Workload { get; }

    internal ClusterNemesis Faults { get; }

    /// <summary>Null unless a broker is lost for good.</summary>
    internal TornTails? Tears { get; }

    internal DiskLosses Losses { get; }

    /// <summary>Null if an exception in a replica ends its broker.</summary>
    internal ReplicaFailures? ReplicaFailures { get; }

    /// <summary>Null without tiering.</summary>
    internal SimulatedBucket? Bucket { get; }

    internal IReadOnlyList<KafkaClient> Clients => Workload.Clients;

    internal BrokerId MetadataLeader => Metadata.Leadership.Leader;

    /// <summary>As committed; none of a partition that is not there.</summary>
    internal IReadOnlyList<BrokerId> ReplicasOf(PartitionId id) => Metadata.Image.FindPartition(id)?.Replicas ?? [];

    internal BrokerId LeaderOf(PartitionId id) => Metadata.Image.FindPartition(id)?.Leader ?? BrokerId.None;

    /// <summary>A broker has lost its votes: what it did before binds nobody any more.</summary>
    internal void Forgot(BrokerId broker) => _groups.Forgot(broker);

    /// <summary>For an undetected rollback, which breaks the Raft invariants that are checked on the wire.</summary>
    internal void StopWatchingGroups() => Network.FrameSent = null;

    internal BrokerSeat Seat(BrokerId id) => _seats[id.Value - 1];

    protected override string? Live()
    {
        StartAll();
        if (!Options.HasNemesis || Queue.Chance(0.7))
            RunUntil(Options.Recovery, AllReady);
        if (Options.HasNemesis)
            Faults.Begin();
        if (Options.HasClients)
            Workload.Begin();
        RunFor(Options.Torment);
        return Conclude();
    }

    /// <summary>Clients and faults end, and all that was promised is looked for.</summary>
    internal string? Conclude()
    {
        Workload.Stop();
        Faults.Heal();
        return Findings.First ?? DoWithout() ?? Drain() ?? Converge("after the faults")
            ?? (Options.HasStalls ? new StallTrial(this).Run() : null) ?? CheckLiveness()
            ?? (Options is { ChecksLiveness: true, PermanentFaults: null }
                ? new RollbackTrial(this).Run() ?? new QuorumLossTrial(this).Run()
                : null)
            ?? SurvivePowerCut() ?? Agree();
    }

    public void StartAll()
    {
        Metadata.Begin();
        foreach (BrokerSeat seat in _seats)
            seat.Start();
    }

    /// <summary>
    /// For a while now so many brokers have lived that any partition with so many replicas can be led.
    /// </summary>
    internal bool CanElect(PartitionId id, int replicas)
    {
        // A quarantined replica does not vote either.
        int needed = replicas - (replicas / 2);
        bool wasQuarantined = _quarantinedAt.TryGetValue(id, out long at) && Queue.Now - at <= Remembered.Ticks;
        return Queue.Now - (wasQuarantined ? _impairedAt : _downAt)[needed] > Remembered.Ticks;
    }

    public bool AllReady() => _seats.TrueForAll(seat => seat.IsReady);

    /// <summary>
    /// Without faults all brokers are ready again, what was being moved has arrived, every partition takes records, and
    /// all that was promised is there.
    /// </summary>
    public string? Converge(string when)
    {
        bool isReady = RunUntil(Options.Recovery, () => Workload.IsIdle && RestartsAndIsReady() && Moving().Count == 0);
        if (!isReady)
            return Findings.First ?? $"Liveness: {when}, {Describe()} after {Options.Recovery.TotalSeconds} s";

        Task verified = Workload.Verify();
        bool isVerified = RunUntil(Options.Recovery, () => verified.IsCompleted);
        if (isVerified && !RunUntil(Options.Recovery, AllShownInSync))
            return Findings.First ?? $"Liveness: {when}, not all replicas are shown in sync, {Describe()}";
        if (isVerified && !RunUntil(Options.Recovery, AllConfigured))
            return Findings.First ?? $"Liveness: {when}, not all replicas go by their topics' configs, {Describe()}";
        if (isVerified && !RunUntil(Options.Recovery, Losses.AreMadeUpFor))
            return Findings.First ?? $"Liveness: {when}, {Losses.Describe()}, {Describe()}";
        if (isVerified || Findings.First is not null)
            return Findings.First;
        return $"Liveness: {when}, {Workload.Doing} is not done after {Options.Recovery.TotalSeconds} s, {Describe()}";
    }

    /// <summary>
    /// Nobody has a replica any more on the broker that is gone, but where no majority of the others lives to tell
    /// what it had. Then it comes back after all, with all that it had when it went.
    /// </summary>
    private string? DoWithout()
    {
        if (Faults.Lost is not { } lost)
            return null;

        if (!RunUntil(Options.Recovery, () => RestartsAllButLost() && LeftOn(lost.Id).Count == 0)
            && LeftOn(lost.Id, except: NeedsEveryVoter).Count > 0)
        {
            return Findings.First ?? $"Liveness: {lost.Name} is lost, after {Options.Recovery.TotalSeconds} s still "
                + $"has {string.Join(", ", LeftOn(lost.Id))}; {Describe()}";
        }

        Faults.Find();
        return Findings.First;
    }

    /// <summary>
    /// One broker is to leave, and comes empty in bounded time: of all partitions, but for those that somebody was
    /// deleting when the world ended.
    /// </summary>
    private string? Drain()
    {
        if (!Options.HasDrains)
            return null;

        var leaving = new BrokerId(1 + (Seed % _seats.Count));
        if (!RunUntil(Options.Recovery, () => Workload.IsIdle && RestartsAndIsReady()))
            return Findings.First ?? $"Liveness: after the faults, {Describe()}";

        List<PartitionLedger> left = [];
        Task empty = Workload.Empty(leaving, () => (left = StillOn(leaving)).Count == 0);
        return RunUntil(Options.Recovery, () => RestartsAndIsReady() && empty.IsCompleted)
            ? Findings.First
            : Findings.First ?? $"Liveness: broker {leaving}, which is to leave, after {Options.Recovery.TotalSeconds} "
                + $"s still has {string.Join(", ", left)}; {Describe()}";
    }

    private string? CheckLiveness()
    {
        if (!Options.ChecksLiveness)
            return null;

        // The verification has created the coordinators' topics, but the faults may have left no other.
        if (Workload.Live().Count == 0)
        {
            Task created = Workload.CreateTopic();
            if (!RunUntil(Options.Recovery, () => created.IsCompleted))
                return Findings.First ?? $"Liveness: no topic can be created, {Describe()}";
        }

        PermanentFaults faults = Options.PermanentFaults?.Invoke(MetadataLeader.Value) ?? PermanentFaults.Draw(this);
        return new LivenessTrial(this, faults).Run();
    }

    private List<PartitionLedger> StillOn(BrokerId broker) =>
        [.. Workload.Live().Where(partition => ReplicasOf(partition.Id).Contains(broker))];

    private bool RestartsAllButLost()
    {
        foreach (BrokerSeat seat in _seats)
            seat.Start();
        return true;
    }

    // Of one or two replicas, those that are left are no majority.
    private List<string> LeftOn(BrokerId lost, Predicate<PartitionId>? except = null) =>
    [
        .. from topic in Metadata.Image.Topics.Values
           from index in Enumerable.Range(0, topic.Partitions.Count)
           let partition = topic.Partitions[index]
           where partition.Replicas.Contains(lost) && partition.Target.Length > 2
           where except?.Invoke(new PartitionId(topic.Id, index)) != true
           select $"a partition of {topic.Name} on {string.Join(',', partition.Replicas)}",
    ];

    // The simulator tore a survivor's tail, so the lost broker may hold the only copy (docs/design/durability.md).
    private bool NeedsEveryVoter(PartitionId id) =>
        ReplicasOf(id).Select(Seat).Any(seat => !seat.IsLost && Tears!.Excuses(id, seat.Id, seat.Lives));

    // A batch may be evicted before its producer gets the response.
    private int FlushedCopies(PartitionId partition, byte[] token) =>
        Bucket?.Contains(token) == true ? _seats.Count : _seats.Count(seat => seat.IsFlushed(partition, token));

    private void Count()
    {
        (int down, int impaired) = (0, 0);
        foreach (BrokerSeat seat in _seats)
        {
            bool isDown = !seat.IsThere || seat.Pace.IsHung;
            PartitionId[] quarantined = ReplicaFailures?.Quarantined > 0 ? seat.QuarantinedReplicas : [];
            foreach (PartitionId id in quarantined)
                _quarantinedAt[id] = Queue.Now;
            if (isDown)
                _downAt[++down] = Queue.Now;
            if (isDown || quarantined.Length > 0)
                _impairedAt[++impaired] = Queue.Now;
        }
    }

    private string? SurvivePowerCut()
    {
        foreach (BrokerSeat seat in _seats)
            seat.PowerOff();
        foreach (BrokerSeat seat in _seats)
            seat.Start();
        return Converge("after a power cut of all");
    }

    // All end in order, and their disks are compared as `broker log verify` does.
    private string? Agree()
    {
        if (!RunUntil(Options.Recovery, AllLevel))
            return Findings.First ?? $"Liveness: not all replicas hold just what is committed: {Describe()}";
        foreach (BrokerSeat seat in _seats)
            seat.Stop();
        if (!RunUntil(Options.Recovery, () => _seats.TrueForAll(seat => !seat.IsUp)))
            return Findings.First ?? $"Liveness: not all brokers end when told to: {Describe()}";
        return DiskAgreement.Check(_seats, Workload.Topics, Metadata.Image, _reduced);
    }

    // What leaders report of their followers becomes true in every broker's image.
    private bool AllShownInSync() => _seats.TrueForAll(seat => seat.Cluster?.Image is { } image
        && image.Topics.Values.All(topic => topic.Partitions.All(
            partition => partition.InSync.Length == partition.Replicas.Length)));

    // Who was away may still have entries that another leader has replaced since.
    private bool AllLevel() => Metadata.Image.Topics.Values.All(
        topic => Enumerable.Range(0, topic.Partitions.Count).All(index => topic.Partitions[index].Replicas.All(
            replica => Seat(replica).IsLevel(new PartitionId(topic.Id, index)))));

    // What is set on a topic is in force at every replica that runs.
    private bool AllConfigured() => _seats.TrueForAll(seat => Metadata.Image.Topics.Values.All(topic =>
        Enumerable.Range(0, topic.Partitions.Count).All(index =>
            seat.SettingsOf(new PartitionId(topic.Id, index)) is not { } settings
            || settings == seat.OptionsAt(Metadata.Image).Topics.Configs.SettingsOf(topic))));

    // Somebody may have ended of a fault that came before the last.
    private bool RestartsAndIsReady()
    {
        foreach (BrokerSeat seat in _seats)
            seat.Start();
        return AllReady() && (ReplicaFailures is null || !_seats.Exists(seat => seat.HasQuarantinedReplicas));
    }

    private bool Reaches(BrokerId from, BrokerId to) =>
        Seat(from).IsThere && Seat(to).IsThere && Network.CanDial(from, to) && HasDialed(from) && HasDialed(to);

    // The simulated metadata group has no connections. A real one cannot vote before the handshakes.
    private bool HasDialed(BrokerId broker) =>
        !Options.IsDistant || Queue.Now - Seat(broker).StartedAt > (Network.LookupTime + (8 * Network.Distance)).Ticks;

    private List<string> Moving() =>
    [
        .. from topic in Metadata.Image.Topics.Values
           from partition in topic.Partitions
           where partition.Reassignment is not null
           select $"a partition of {topic.Name} moves to {string.Join(',', partition.Target)}",
    ];

    private string Describe() => string.Join(", ", _seats.Select(
        seat => $"{seat.Name} is {(seat.IsReady ? "ready" : seat.IsUp ? "up" : "down")}"
            + (seat.HasQuarantinedReplicas ? " with quarantined replicas" : "")))
        + $", metadata is led by {Metadata.Leadership.Leader}, {Workload.Describe()}"
        + string.Concat(Moving().Select(move => $", {move}"));
}
