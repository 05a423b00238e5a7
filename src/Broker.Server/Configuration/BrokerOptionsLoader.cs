using Broker.Model;
using Broker.Server.Compaction;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Groups;
using Broker.Server.Groups.Consumer;
using Broker.Server.Transactions;

namespace Broker.Server.Configuration;

/// <summary>
/// Binds the file, environment and command line to <see cref="BrokerOptions"/>, and reports all errors together.
/// </summary>
public static class BrokerOptionsLoader
{
    /// <summary>The environment overrides the file, and the command line overrides both.</summary>
    /// <param name="fileName">The file's name in error messages.</param>
    /// <exception cref="ConfigurationException">A key is unknown, missing or invalid, or two keys conflict.</exception>
    public static BrokerOptions Load(
        string fileName,
        string json,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments) => Load(fileName, json, environment, arguments, out _);

    /// <summary>Loads a configuration whose file content is JSON or Java properties.</summary>
    /// <param name="warnings">Settings without effect, and assumptions that the operator should check.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        out IReadOnlyList<string> warnings) => Load(
            fileName, content, environment, arguments, _ => throw new IOException("No file access."), out warnings);

    /// <summary>Loads a configuration that may refer to other files, as Kafka's config providers do.</summary>
    /// <param name="readFile">Returns a file's content, or throws <see cref="IOException"/>.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        Func<string, byte[]> readFile,
        out IReadOnlyList<string> warnings)
    {
        var errors = new List<string>();
        var notices = new List<string>();
        warnings = notices;
        return Read(fileName, content, environment, arguments, readFile, errors, notices).Options
            ?? throw new ConfigurationException([.. errors.Distinct()]);
    }

    /// <summary>Describes a configuration for a bug report. An invalid one does not throw.</summary>
    public static ConfigSummary Summarize(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        Func<string, byte[]> readFile)
    {
        var errors = new List<string>();
        var (_, values, secrets) = Read(fileName, content, environment, arguments, readFile, errors, []);

        // An unknown key or a syntax error may quote a misplaced secret.
        IEnumerable<string> comments =
            from error in errors.Distinct()
            let isSafe = Settings.All.Any(setting => error.StartsWith($"{setting.Key}:", StringComparison.Ordinal))
            select $"# error: {(isSafe ? secrets.Redact(error) : "run `broker config check` to see it")}\n";
        return new ConfigSummary(
            string.Concat(comments) + secrets.Format(values.Given),
            values.Given.GetValueOrDefault(Settings.DataDirectory.Key),
            secrets);
    }

    /// <returns>No options if there are errors.</returns>
    private static (BrokerOptions? Options, SettingValues Values, SecretFilter Secrets) Read(
        string fileName,
        string content,
        IEnumerable<KeyValuePair<string, string>> environment,
        IReadOnlyList<string> arguments,
        Func<string, byte[]> readFile,
        List<string> errors,
        List<string> notices)
    {
        KeyValuePair<string, string>[] variables = [.. environment];
        IReadOnlyList<SettingText> file = SettingSource.FromFile(fileName, content, errors, notices);
        bool isReadable = errors.Count == 0 || file.Count > 0;
        IReadOnlyList<SettingText> own = SettingSource.FromEnvironment(variables);
        IReadOnlyList<SettingText> overrides = SettingSource.FromArguments(arguments, errors);
        var kafka = new KafkaVariables(readFile, errors, notices).Read(variables, [.. file, .. own, .. overrides]);
        IReadOnlyList<SettingText>[] sources = new ConfigProviders(variables, readFile, errors)
            .Resolve([kafka.Defaults, file, kafka.Settings, own, overrides]);

        var values = new SettingValues(errors);
        values.Add(KafkaSettings.Translate(sources, values.JaasUsers, errors, notices));
        string origin = kafka.Settings.Count > 0 ? "" : $" in {fileName}";
        if (values.Ignored.Count > 0)
            notices.Add($"These settings{origin} have no effect: {string.Join(", ", values.Ignored)}.");
        var secrets = new SecretFilter(
            [
                .. sources.SelectMany(source => source).Select(each => KeyValuePair.Create(each.Key, each.Value)),
                .. values.JaasUsers.Values.Select(password => KeyValuePair.Create("password", password)),
                .. variables,
            ],
            readFile);

        // Binding goes on after errors, so that one run lists everything that has to change.
        BrokerOptions? options = isReadable ? Bind(values, errors) : null;
        errors.AddRange(
            from setting in values.Given
            where KafkaValues.WithoutListener(setting.Key) is "ssl.keystore.location" or "ssl.truststore.location"
            let advice = JavaKeystore.ConversionAdvice(setting.Value, readFile)
            where advice is not null
            select $"{setting.Key}: {advice}");
        if (options is null || errors.Count > 0)
            return (null, values, secrets);

        notices.AddRange(UnusedSecuritySettings.Warnings(options));
        return (options with { Secrets = secrets }, values, secrets);
    }

    /// <summary>Whether the environment has <c>BROKER__*</c> variables, or a broker's <c>KAFKA_*</c> ones.</summary>
    public static bool HasSettings(IReadOnlyDictionary<string, string> environment) =>
        SettingSource.FromEnvironment(environment).Count > 0 || KafkaVariables.ConfigureBroker(environment);

    private static BrokerOptions? Bind(SettingValues values, List<string> errors)
    {
        HostAndPort? peerBind = values.Address(Settings.PeerBind);
        var options = new BrokerOptions
        {
            Id = new BrokerId(values.Get(Settings.BrokerId)),
            Rack = values.Get(Settings.Rack) is { Length: > 0 } rack ? rack : null,
            HasNearReaders = values.Get(Settings.ReplicaSelector) == "rack",
            DataDirectory = values.Get(Settings.DataDirectory) ?? "",
            Listeners = Listeners(values, errors),
            PeerBind = peerBind.GetValueOrDefault(),
            PeerAdvertised = (values.Address(Settings.PeerAdvertised) ?? peerBind).GetValueOrDefault(),
            PeerConnectTimeout = values.Get(Settings.PeerConnectTimeout),
            PeerAppendConnections = values.Get(Settings.PeerAppendConnections),
            HttpBind = values.Address(Settings.HttpBind),
            ServesHttpApi = values.Get(HttpApiSettings.Enable),
            SchemaRegistry = SchemaRegistrySettings.Read(values),
            HttpApi = HttpApiSettings.Read(values),
            Amqp = AmqpSettings.Read(values),
            Legacy = LegacySettings.Read(values),
            Rehearses = values.Get(Settings.Rehearsal),
            MetadataVoters = values.Get(Settings.Voters) ?? [],
            FoundingLevel = values.Get(Settings.FoundingLevel),
            MaxMetadataStaleness = values.Get(Settings.MaxMetadataStaleness),
            Topics = TopicDefaultSetting.Bind(Topics(values), values.Given),
            RemoteLog = RemoteLogSettings.Read(values),
            Requests = Requests(values),
            Connections = Connections(values),
            Raft = Raft(values),
            Moves = Moves(values),
            Rebuilds = Rebuilds(values),
            Balancer = BalancerSettings.Read(values),
            Backup = BackupSettings.Read(values),
            Site = SiteSettings.Read(values),
            Leadership = Leadership(values),
            Scrub = Scrub(values),
            RemoteStorage = RemoteStorageSettings.Read(values),
            Compaction = Compaction(values),
            Offsets = Offsets(values),
            Transactions = Transactions(values),
            Groups = Groups(values),
            Authorization = AuthorizationSettings.Read(values),
            BudgetBytes = BudgetSettings.Read(values),
            Metrics = MonitoringSettings.Read(values),
            LogFormat = values.Get(MonitoringSettings.Format),
            Security = new SecurityOptionsReader(values, errors).Read(),
            ClockStepDelay = values.Get(Settings.ClockStepDelay),
            TailCacheBytes = values.Get(Settings.TailCacheBytes),
            RemoteCacheBytes = values.Get(Settings.RemoteCacheBytes),
            TrimsPageCache = values.Get(Settings.PageCacheTrim),
            DiskReserveBytes = values.Get(Settings.DiskReserveBytes),
            DiskStallTimeout = values.Get(Settings.DiskStallTimeout),
            DemotesSlowBroker = SettingKind.FlagOrNull(values.Get(Settings.DemotesSlowBroker)),
            JournalBytes = values.Get(Settings.JournalBytes),
            Threads = ThreadSettings.Bind(values),
            Given = values.Given,
        };

        // The rules would misread the defaults that stand in for invalid values.
        if (errors.Count > values.UnknownKeys)
            return null;

        options = AddressDefaults.Apply(options);
        BrokerOptionsRules.Check(options, errors);
        return options;
    }

    private static List<ListenerOptions> Listeners(SettingValues values, List<string> errors)
    {
        var listeners = new List<ListenerOptions>();
        foreach (string name in values.Listeners)
        {
            HostAndPort bind = values.ListenerAddress(ListenerSettings.BindKey(name), 0).GetValueOrDefault();
            HostAndPort? advertised = values.ListenerAddress(ListenerSettings.AdvertisedKey(name), 1);
            listeners.Add(new ListenerOptions(name, bind, advertised ?? bind));
        }

        if (listeners.Count == 0)
            errors.Add("listeners.NAME.bind: no client listener is configured; set this key or add one to listeners.");

        return listeners;
    }

    private static TopicOptions Topics(SettingValues values) => new()
    {
        Partitions = values.Get(Settings.Partitions),
        ReplicationFactor = values.Get(Settings.ReplicationFactor),
        HasReplicationFactor = values.Given.ContainsKey(Settings.ReplicationFactor.Key),
        AllowedUnreplicated = values.Get(Settings.AllowedUnreplicated) ?? "",
        MinInSyncReplicas = values.Get(Settings.MinInSyncReplicas),
        AutoCreate = values.Get(Settings.AutoCreateTopics),
        MaxNameLength = values.Get(Settings.TopicNameLength),
        RetentionTime = values.Get(Settings.RetentionTime),
        RetentionBytes = values.Get(Settings.RetentionBytes),
        RetentionCheckInterval = values.Get(Settings.RetentionCheckInterval),
        ProducerIdExpiration = values.Get(Settings.ProducerIdExpiration),
        SegmentBytes = values.Get(Settings.SegmentBytes),
        SegmentTime = values.Get(Settings.SegmentTime),
        MaxMessageBytes = values.Get(Settings.MessageBytes),
    };

    private static RequestLimits Requests(SettingValues values) => new()
    {
        MaxRequestBytes = values.Get(Settings.RequestBytes),
        MaxPartitions = values.Get(Settings.RequestPartitions),
        QueuedRequestBytes = values.Get(Settings.QueuedRequestBytes),
        QueuedResponseBytes = values.Get(Settings.QueuedResponseBytes),
        MaxFetchBytes = values.Get(Settings.FetchBytes),
        FetchSessions = values.Get(Settings.FetchSessions),
        FetchSessionPatience = values.Get(Settings.FetchSessionPatience),
    };

    private static ConnectionLimits Connections(SettingValues values) => new()
    {
        MaxConnections = values.Get(Settings.Connections),
        MaxConnectionsPerAddress = values.Get(Settings.ConnectionsPerAddress),
        MaxInFlight = values.Get(Settings.InFlight),
        MaxResponseBytes = values.Get(Settings.ConnectionResponseBytes),
        IdleTime = values.Get(Settings.IdleTime),
        StallTime = values.Get(Settings.StallTime),
    };

    private static RaftTimings Raft(SettingValues values) => new()
    {
        Tick = values.Get(Settings.Tick),
        SpareLinger = values.Get(Settings.SpareLinger),
        Heartbeat = values.Get(Settings.Heartbeat),
        ElectionMin = values.Get(Settings.ElectionMin),
        ElectionMax = values.Get(Settings.ElectionMax),
        MetadataElectionMin = values.Get(Settings.MetadataElectionMin),
        MetadataElectionMax = values.Get(Settings.MetadataElectionMax),
        BrokerSession = values.Get(Settings.BrokerSession),
        ReplicaLag = values.Get(Settings.ReplicaLag),
    };

    private static MoveLimits Moves(SettingValues values) => new()
    {
        ConcurrentPartitions = values.Get(Settings.ConcurrentReassignments),
        CatchUpBytesPerSecond = values.Get(Settings.CatchUpBytes),
        IsCatchUpRateSet = values.Given.ContainsKey(Settings.CatchUpBytes.Key),
        CatchUpAddsWrites = bool.TryParse(values.Get(Settings.CatchUpAddsWrites), out bool adds) ? adds : null,
    };

    private static RebuildOptions Rebuilds(SettingValues values) => new()
    {
        IsOn = values.Get(Settings.RebuildReplicas),
        Delay = values.Get(Settings.ReplicaRebuildDelay),
        ConcurrentPartitions = values.Get(Settings.ConcurrentRebuilds),
    };

    private static LeadershipOptions Leadership(SettingValues values) => new()
    {
        IsRebalanced = values.Get(Settings.RebalanceLeaders),
        RebalanceDelay = values.Get(Settings.RebalanceDelay),
        RebalanceRate = values.Get(Settings.RebalanceRate),
    };

    private static ScrubOptions Scrub(SettingValues values) => new()
    {
        Interval = values.Get(Settings.ScrubInterval),
        BytesPerSecond = values.Get(Settings.ScrubBytes),
    };

    private static CompactionOptions Compaction(SettingValues values) => new()
    {
        Interval = values.Get(Settings.CompactionInterval),
        BytesPerSecond = values.Get(Settings.CompactionBytes),
        TableBytes = values.Get(Settings.CompactionTableBytes),
    };

    private static OffsetOptions Offsets(SettingValues values) => new()
    {
        TopicPartitions = values.Get(Settings.OffsetsPartitions),
        TopicReplicas = values.Get(Settings.OffsetsReplicas),
        MaxMetadataLength = values.Get(Settings.OffsetMetadataLength),
        Retention = TimeSpan.FromMinutes(values.Get(Settings.OffsetsRetention)),
        ExpiresUnsubscribed =
            SettingKind.FlagOrNull(values.Get(Settings.ExpireUnsubscribedOffsets)),
        CommitTimeout = values.Get(Settings.OffsetCommitTimeout),
    };

    private static TransactionOptions Transactions(SettingValues values) => new()
    {
        TopicPartitions = values.Get(Settings.TransactionPartitions),
        TopicReplicas = values.Get(Settings.TransactionReplicas),
        MaxTimeout = values.Get(Settings.TransactionMaxTimeout),
        IdExpiration = values.Get(Settings.TransactionalIdExpiration),
    };

    private static GroupOptions Groups(SettingValues values) => new()
    {
        InitialRebalanceDelay = values.Get(Settings.GroupInitialRebalanceDelay),
        MinSessionTimeout = values.Get(Settings.GroupMinSession),
        MaxSessionTimeout = values.Get(Settings.GroupMaxSession),
        MaxSize = values.Get(Settings.GroupMaxSize),
        Share = ShareSettings.Read(values),
        Streams = StreamsSettings.Read(values),
        Consumers = new ConsumerGroupOptions
        {
            SessionTimeout = values.Get(Settings.ConsumerSession),
            HeartbeatInterval = values.Get(Settings.ConsumerHeartbeat),
            MaxSize = values.Get(Settings.ConsumerMaxSize),
            Assignors = values.Get(Settings.ConsumerAssignors)!,
            Migration = values.Get(Settings.ConsumerMigration),
        },
    };
}
