using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// A broker's effective options. Per-broker dynamic configs override cluster-wide ones, which override the static
/// configuration. A setting that can discard data has the cluster's value instead: see <see cref="KeptSettings"/>.
/// Any thread.
/// </summary>
internal sealed class LiveOptions(BrokerOptions own)
{
    private volatile Reading? _last;

    /// <summary>The static configuration that the broker was started with.</summary>
    public BrokerOptions Own => own;

    internal StaticValues OwnValues { get; } = StaticValues.Of(own);

    internal AgreedAccess Access { get; } = new(own);

    /// <summary>Like <see cref="Own"/>, but the values of an embedding program count as given.</summary>
    internal BrokerOptions Described => field ??= StaticValues.AsGiven(own);

    /// <summary>The effective options at this image. Cheap: they are recomputed only if a setting changed.</summary>
    public BrokerOptions At(ClusterImage image) => Read(image).Options;

    /// <summary><see cref="Described"/>, with the values by which the cluster keeps more than this broker.</summary>
    internal BrokerOptions StaticAt(ClusterImage image) => Read(image).Static;

    /// <summary>
    /// The other live brokers whose static values are not known yet. If there are none, a later call of
    /// <see cref="At"/> with this image includes the values of all.
    /// </summary>
    internal IReadOnlyList<BrokerId> UnknownBrokers(ClusterImage image) => Read(image).Unknown;

    /// <summary>The known static values of this broker and the other registered ones, ordered by broker.</summary>
    internal IReadOnlyDictionary<BrokerId, StaticValues> ValuesByBroker(ClusterImage image) => Read(image).ByBroker;

    /// <summary>The cluster's values of the settings that can discard data.</summary>
    internal StaticValues KeptAt(ClusterImage image) => Read(image).Kept;

    /// <summary>This broker's options, with another broker's dynamic configs and static minimum ISR size.</summary>
    internal BrokerOptions MinInSyncAs(ClusterImage image, BrokerId broker)
    {
        SettingDeclaration setting = Settings.Find(Settings.MinInSyncReplicas.Key)!;
        StaticValues values = ValuesByBroker(image).GetValueOrDefault(broker, OwnValues);
        return WithDynamic(setting.With(own, values[setting]), image, broker);
    }

    /// <summary>What the settings contribute to the rules at this image.</summary>
    internal RuleDefaults DefaultsOf(ClusterImage image)
    {
        BrokerOptions options = At(image);
        return new(
            options.Topics.Configs.Values, options.Groups.Share.Defaults, options.Groups.Share.Bounds,
            options.Backup.RetentionExtension);
    }

    /// <summary>The effective value of a setting and its source, for a log line.</summary>
    internal string Explain(string key, ClusterImage image)
    {
        SettingDeclaration? setting = Settings.Find(key);
        if (setting?.Role.Discards is { } rule)
        {
            Reading reading = Read(image);
            return $"{setting.Key}={rule.Show(reading.Kept[setting])} ({SourceOf(setting, reading, image)})";
        }

        return DynamicSettings.ValueIn(image, own.Id, key) is { } ofBroker
                ? $"{key}={ofBroker} (dynamic config of broker {own.Id})"
            : DynamicSettings.ValueIn(image, BrokerId.None, key) is { } ofAll
                ? $"{key}={ofAll} (dynamic config of all brokers)"
            : SettingAlias.NamesOf(key).FirstOrDefault(Described.Given.ContainsKey) is { } name
                ? $"{name}={SecretFilter.HideInUrl(Described.Given[name])} (static setting of broker {own.Id})"
            : $"{key}={setting?.Definition.Default} (default)";
    }

    private string SourceOf(SettingDeclaration setting, Reading reading, ClusterImage image) => (
        from each in reading.ByBroker
        where KeptSettings.RequestedBy(each.Key, each.Value, image)[setting] == reading.Kept[setting]
        orderby each.Key != own.Id
        select DynamicSettings.ValueIn(image, each.Key, setting.Key) is not null
                ? $"dynamic config of broker {each.Key}"
            : DynamicSettings.ValueIn(image, BrokerId.None, setting.Key) is not null ? "dynamic config of all brokers"
            : each.Value[setting] == StaticValues.DefaultOf(setting) ? "default"
            : $"static setting of broker {each.Key}").FirstOrDefault("kept by the cluster");

    private Reading Read(ClusterImage image)
    {
        Reading? last = _last;
        var sources = new Sources(image.Brokers, image.StaticSettings, image.BrokerConfigs);
        return last is not null && last.Sources.AreSame(sources) ? last : _last = Compute(image, sources, last);
    }

    private Reading Compute(ClusterImage image, Sources sources, Reading? last)
    {
        SortedDictionary<BrokerId, StaticValues> byBroker = new() { [own.Id] = OwnValues };
        List<BrokerId> unknown = [];
        foreach (BrokerRegistration broker in image.Brokers.Values.Where(each => each.Id != own.Id))
        {
            if (image.StaticSettings.TryGetValue(broker.Id, out var stored))
                byBroker[broker.Id] = new(stored);
            else if (broker.IsAlive)
                unknown.Add(broker.Id);
        }

        // The file of this broker's previous process counts until this one has registered.
        StaticValues kept = KeptSettings.Resolve(
            byBroker.Select(each => KeptSettings.RequestedBy(each.Key, each.Value, image))
                .Concat(image.StaticSettings.TryGetValue(own.Id, out var previous)
                    ? [KeptSettings.RequestedBy(own.Id, new(previous), image)]
                    : []),
            image);
        if (last is not null && last.Sources.Configs == sources.Configs && last.Kept.DiscardsLike(kept))
            return last with { Sources = sources, ByBroker = byBroker, Unknown = unknown };
        BrokerOptions options = kept.ApplyTo(WithDynamic(own, image, own.Id));
        StaticValues requested = KeptSettings.RequestedBy(own.Id, OwnValues, image);
        SettingDeclaration[] raised = Array.FindAll(StaticValues.Discarding, each => kept[each] != requested[each]);
        BrokerOptions withRaised = raised.Aggregate(
            Described with { Raised = raised.ToDictionary(each => each.Key, each => kept[each]) },
            (changed, each) => each.With(changed, kept[each]));
        return new(sources, byBroker, unknown, kept, withRaised, options);
    }

    internal static BrokerOptions WithDynamic(BrokerOptions start, ClusterImage image, BrokerId broker) =>
        WithDynamic(start, image.ConfigsOf(BrokerId.None).Concat(image.ConfigsOf(broker)));

    // A value that this version cannot parse was set by a newer one that allows more, and is ignored.
    internal static BrokerOptions WithDynamic(BrokerOptions start, IEnumerable<KeyValuePair<string, string>> configs) =>
        configs.Aggregate(
            start, (options, config) => DynamicSettings.Find(config.Key)?.Set(options, config.Value) ?? options);

    /// <summary>The immutable inputs of a reading, each of which is replaced when it changes.</summary>
    private readonly record struct Sources(object Brokers, object Stored, object Configs)
    {
        public bool AreSame(in Sources other) =>
            Brokers == other.Brokers && Stored == other.Stored && Configs == other.Configs;
    }

    private sealed record Reading(
        Sources Sources,
        IReadOnlyDictionary<BrokerId, StaticValues> ByBroker,
        IReadOnlyList<BrokerId> Unknown,
        StaticValues Kept,
        BrokerOptions Static,
        BrokerOptions Options);
}
