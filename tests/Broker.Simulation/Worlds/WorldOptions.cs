namespace Broker.Simulation.Worlds;

/// <summary>How long a world is tormented, and what it may meet. All bounds are in simulated time or events.</summary>
public sealed record WorldOptions
{
    public static readonly WorldOptions Default = new();

    /// <summary>One broker more than a partition has replicas, so that they have somewhere to go.</summary>
    public static readonly WorldOptions Moving = new() { Brokers = 4, HasMoves = true };

    /// <summary>Disks lose what they had in every one of these, and for long enough that several do.</summary>
    public static readonly WorldOptions Losing = new() { HasLosses = true, Torment = TimeSpan.FromSeconds(12) };

    /// <summary>Moves, and a broker that goes and stays away until its replicas are elsewhere.</summary>
    public static readonly WorldOptions Gone = Moving with { LosesABroker = true, HasLosses = false };

    /// <summary>Moves, and brokers that are to leave, and stay after all; in the end one of them leaves.</summary>
    public static readonly WorldOptions Draining = Moving with { HasDrains = true };

    /// <summary>Groups commit offsets and fetch them.</summary>
    public static readonly WorldOptions Committing = new() { HasGroups = true };

    /// <summary>One of the groups is a Kafka Streams application with standby tasks.</summary>
    public static readonly WorldOptions Streaming = Committing with { HasStreams = true };

    /// <summary>Configs of topics are changed.</summary>
    public static readonly WorldOptions Configuring = new() { AltersConfigs = true };

    /// <summary>Producers write in transactions.</summary>
    public static readonly WorldOptions Transacting = new() { HasTransactions = true };

    /// <summary>
    /// Logs are compacted all the time, those of the coordinators too, while disks lose what they had and replicas are
    /// built anew.
    /// </summary>
    public static readonly WorldOptions Compacting = Losing with
    {
        HasCompaction = true,
        HasGroups = true,
        HasTransactions = true,
        Torment = TimeSpan.FromSeconds(16),
    };

    /// <summary>A share group works through a queue with delays, retries and dead letters.</summary>
    public static readonly WorldOptions Queueing = new() { HasQueues = true, Torment = TimeSpan.FromSeconds(12) };

    /// <summary>Most workers of the queue acknowledge in transactions that also write their results.</summary>
    public static readonly WorldOptions QueueTransacting = Queueing with { HasQueueTransactions = true };

    /// <summary>Every topic is tiered with almost no local retention, under transactions and a queue.</summary>
    public static readonly WorldOptions Tiering = Queueing with { HasTiering = true, HasTransactions = true };

    /// <summary>Disks hang among the other faults, and then one stalls in an otherwise healthy cluster.</summary>
    public static readonly WorldOptions Stalling =
        new() { HasStalls = true, MonitorsDisks = true, HasGroups = true, HasTransactions = true, HasLosses = false };

    /// <summary>After the random faults, some become permanent and only a healthy majority remains.</summary>
    public static readonly WorldOptions Liveness = new()
    {
        ChecksLiveness = true,
        HasQueues = true,
        MonitorsDisks = true,
        HasGroups = true,
        HasTransactions = true,
        HasLosses = false,
        Torment = TimeSpan.FromSeconds(3),
    };

    public static readonly WorldOptions LivenessOfFive = Liveness with { Brokers = 5 };

    /// <summary>Without groups and queues, whose simulated sessions are only a few such round trips long.</summary>
    public static readonly WorldOptions Distant =
        Liveness with { IsDistant = true, HasNemesis = false, HasGroups = false, HasQueues = false };

    /// <summary>Every other group promises by what is written.</summary>
    public static readonly WorldOptions Relaxed = new() { HasRelaxedGroups = true };

    /// <summary>Appends use several connections per peer, and often change between them.</summary>
    public static readonly WorldOptions LargeHosts = new() { HasLargeHosts = true };

    public bool HasLargeHosts { get; init; }

    public TimeSpan Torment { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>After the last fault: everything has to be well again within this.</summary>
    public TimeSpan Recovery { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A world that takes more is taken for one without end.</summary>
    public long MostEvents { get; init; } = 2_000_000;

    /// <summary>False: only what a scenario does itself happens.</summary>
    public bool HasNemesis { get; init; } = true;

    public bool HasClients { get; init; } = true;

    /// <summary>The size of the shared journal; null: it depends on the seed, and is 0 for every seventh.</summary>
    public long? JournalBytes { get; init; }

    /// <summary>disk.reserve.bytes of whole brokers.</summary>
    public long DiskReserveBytes { get; init; }

    /// <summary>The heap from which the brokers derive their budgets.</summary>
    public long HeapBytes { get; init; } = long.MaxValue;

    /// <summary>Retention and compaction run at their production intervals.</summary>
    public bool HasDefaultCleanup { get; init; }

    public int Brokers { get; init; } = 3;

    /// <summary>
    /// How often brokers read all logs again; null: in every third world that has faults, and never otherwise.
    /// </summary>
    public TimeSpan? ScrubInterval { get; init; }

    /// <summary>
    /// Every other group is relaxed, from the first on; null: in every fourth replica world that has faults.
    /// </summary>
    public bool? HasRelaxedGroups { get; init; }

    /// <summary>Replicas of partitions are moved from broker to broker.</summary>
    public bool HasMoves { get; init; }

    /// <summary>
    /// Where replicas move: partitions get more of them and fewer, preferred leaders are asked for, and the cluster's
    /// feature level rises from an older one.
    /// </summary>
    public bool HasOperators { get; init; } = true;

    /// <summary>
    /// Disks of whole brokers lose what they had, one after the other; null: in every fifth world that has faults.
    /// </summary>
    public bool? HasLosses { get; init; }

    /// <summary>
    /// Whole brokers quarantine a replica that throws, and the faults include such exceptions; null: in three of eleven
    /// seeds that have faults.
    /// </summary>
    public bool? HasQuarantine { get; init; }

    public bool LosesABroker { get; init; }

    /// <summary>Disks hang, and every topic has three replicas.</summary>
    public bool HasStalls { get; init; }

    /// <summary>A <see cref="Clusters.LivenessTrial"/> follows, and every topic has three replicas.</summary>
    public bool ChecksLiveness { get; init; }

    /// <summary>The faults of that trial, given the metadata leader; null draws them.</summary>
    public Func<int, Clusters.PermanentFaults>? PermanentFaults { get; init; }

    /// <summary>Brokers are 150 ms of round trip apart, and take two seconds to connect.</summary>
    public bool IsDistant { get; init; }

    /// <summary>Brokers run the disk monitor and its probe.</summary>
    public bool MonitorsDisks { get; init; }

    /// <summary>Brokers are set draining.</summary>
    public bool HasDrains { get; init; }

    /// <summary>Clients commit offsets for groups.</summary>
    public bool HasGroups { get; init; }

    /// <summary>With <see cref="HasGroups"/>: the streams protocol replaces the consumer protocol.</summary>
    public bool HasStreams { get; init; }

    /// <summary>A client changes configs of topics.</summary>
    public bool AltersConfigs { get; init; }

    /// <summary>Clients write to several partitions and commit offsets, all or nothing.</summary>
    public bool HasTransactions { get; init; }

    /// <summary>A client writes to a compacted topic, and compaction never rests.</summary>
    public bool HasCompaction { get; init; }

    /// <summary>Clients consume a topic as a share group.</summary>
    public bool HasQueues { get; init; }

    /// <summary>With <see cref="HasQueues"/>: workers acknowledge in transactions.</summary>
    public bool HasQueueTransactions { get; init; }

    /// <summary>Brokers have remote storage, which has faults of its own.</summary>
    public bool HasTiering { get; init; }

    /// <summary>Brokers enforce ACLs, and allow everything that has none.</summary>
    public bool HasAcls { get; init; }

    /// <summary>Brokers measure lag periodically. Their timers and calls give a seed another schedule.</summary>
    public bool SamplesLag { get; init; }

    /// <summary>Further settings of whole brokers, each as <c>key=value</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>The initial feature level of a cluster of whole brokers. Null leaves it to the scenario.</summary>
    public int? FoundingLevel { get; init; }

    /// <summary>0 draws it.</summary>
    public int Groups { get; init; }
}
