namespace Broker.Server.Configuration;

/// <summary>Builds options from the declarations. Listeners and security have readers of their own.</summary>
internal static class SettingBinding
{
    /// <summary>The options of a broker that sets nothing. It could not start with them.</summary>
    public static BrokerOptions Defaults => field ??= Bind(new SettingValues([]));

    public static BrokerOptions Bind(SettingValues values) =>
        Settings.Declarations.Aggregate(Blank(values.Given), (options, each) => each.Bind(options, values));

    // Only satisfies the required members. A new option is never required, because that would break programs.
    private static BrokerOptions Blank(IReadOnlyDictionary<string, string> given) => new()
    {
        Given = given,
        DataDirectory = "",
        Listeners = [],
        MetadataVoters = [],
        Id = default,
        PeerBind = default,
        PeerAdvertised = default,
        FoundingLevel = default,
        DiskReserveBytes = default,
        Topics = new()
        {
            Partitions = default,
            ReplicationFactor = default,
            MinInSyncReplicas = default,
            AutoCreate = default,
            RetentionTime = default,
            RetentionBytes = default,
            RetentionCheckInterval = default,
            ProducerIdExpiration = default,
            SegmentBytes = default,
            SegmentTime = default,
            MaxMessageBytes = default,
        },
        Requests = new()
        {
            MaxRequestBytes = default,
            QueuedRequestBytes = default,
            MaxFetchBytes = default,
            FetchSessions = default,
            FetchSessionPatience = default,
        },
        Connections = new() { MaxConnections = default, MaxConnectionsPerAddress = default, IdleTime = default },
        Raft = new()
        {
            ElectionMin = default,
            ElectionMax = default,
            MetadataElectionMin = default,
            MetadataElectionMax = default,
            BrokerSession = default,
            ReplicaLag = default,
        },
        Moves = new() { CatchUpBytesPerSecond = default },
        Rebuilds = new() { IsOn = default, Delay = default },
        Leadership = new() { IsRebalanced = default, RebalanceDelay = default, RebalanceRate = default },
        Scrub = new() { Interval = default, BytesPerSecond = default },
        Compaction = new() { Interval = default, BytesPerSecond = default, TableBytes = default },
        Offsets = new()
        {
            TopicPartitions = default,
            TopicReplicas = default,
            MaxMetadataLength = default,
            Retention = default,
            CommitTimeout = default,
        },
        Transactions = new()
        {
            TopicPartitions = default,
            TopicReplicas = default,
            MaxTimeout = default,
            IdExpiration = default,
        },
        Groups = new()
        {
            InitialRebalanceDelay = default,
            MinSessionTimeout = default,
            MaxSessionTimeout = default,
            MaxSize = default,
            Consumers = new()
            {
                SessionTimeout = default,
                HeartbeatInterval = default,
                MaxSize = default,
                Assignors = [],
                Migration = default,
            },
        },
    };
}
