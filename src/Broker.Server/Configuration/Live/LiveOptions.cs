using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// A broker's effective options. Per-broker dynamic configs override cluster-wide ones, which override the static
/// configuration. Of a static setting that can discard data, the value that keeps the most among the registered
/// brokers and the <see cref="InheritedSettings"/> applies. Any thread.
/// </summary>
public sealed class LiveOptions(BrokerOptions own)
{
    private ImmutableDictionary<BrokerId, Peer> _peers = ImmutableDictionary<BrokerId, Peer>.Empty;
    private volatile Reading? _last;

    /// <summary>The static configuration that the broker was started with.</summary>
    public BrokerOptions Own => own;

    internal StaticValues OwnValues { get; } = StaticValues.Of(own);

    /// <summary>Like <see cref="Own"/>, but the values of an embedding program count as given.</summary>
    internal BrokerOptions Described => field ??= StaticValues.AsGiven(own);

    /// <summary>The effective options at this image. Cheap: they are recomputed only if a setting changed.</summary>
    public BrokerOptions At(ClusterImage image) => Read(image).Options;

    /// <summary>The agreed static configuration, without dynamic configs. All its values count as given.</summary>
    internal BrokerOptions StaticAt(ClusterImage image) => Read(image).Static;

    /// <summary>
    /// The other live brokers whose static values are not known yet. If there are none, a later call of
    /// <see cref="At"/> with this image includes the values of all.
    /// </summary>
    internal IReadOnlyList<BrokerId> UnknownBrokers(ClusterImage image) => Read(image).Unknown;

    /// <summary>The known static values of this broker and the other registered ones, ordered by broker.</summary>
    internal IReadOnlyDictionary<BrokerId, StaticValues> ValuesByBroker(ClusterImage image) => Read(image).ByBroker;

    /// <summary>The effective options with each broker's values that can discard, for settings that interact.</summary>
    internal IEnumerable<BrokerOptions> OfEachBroker(ClusterImage image) =>
        from ofBroker in ValuesByBroker(image).Values
        let inheriting = ofBroker.KeepingAlso(InheritedSettings.In(image))
        from values in inheriting.DiscardsLike(ofBroker) ? [ofBroker] : (StaticValues[])[ofBroker, inheriting]
        select WithDynamic(values.ApplyTo(own), image, own.Id);

    /// <summary>This broker's options, with another broker's dynamic configs and static minimum ISR size.</summary>
    internal BrokerOptions MinInSyncAs(ClusterImage image, BrokerId broker)
    {
        SettingDeclaration setting = Settings.Find(Settings.MinInSyncReplicas.Key)!;
        StaticValues values = ValuesByBroker(image).GetValueOrDefault(broker, OwnValues);
        return WithDynamic(setting.With(own, values[setting]), image, broker);
    }

    /// <summary>What a broker's settings contribute to the rules at this image.</summary>
    /// <param name="broker"><see cref="BrokerId.None"/> stands for one without dynamic configs of its own.</param>
    internal RuleDefaults DefaultsOf(ClusterImage image, BrokerId broker)
    {
        Reading reading = Read(image);
        BrokerOptions options = image.ConfigsOf(own.Id).IsEmpty && broker == BrokerId.None
            ? reading.Options
            : WithDynamic(reading.Static, image, broker);
        return new(
            options.Topics.Configs.Values, options.Groups.Share.Defaults, options.Groups.Share.Bounds,
            options.Backup.RetentionExtension);
    }

    /// <summary>Stores what a process described. It counts while the image has no values for that broker.</summary>
    /// <param name="values">Null if the process cannot describe them.</param>
    internal void Learn(BrokerId broker, ProcessIncarnation process, StaticValues? values) =>
        ImmutableInterlocked.Update(ref _peers, peers => peers.SetItem(broker, new(process, values)));

    /// <summary>The effective value of a setting and its source, for a log line.</summary>
    internal string Explain(string key, ClusterImage image)
    {
        if (DynamicSettings.ValueIn(image, own.Id, key) is { } ofBroker)
            return $"{key}={ofBroker} (dynamic config of broker {own.Id})";
        if (DynamicSettings.ValueIn(image, BrokerId.None, key) is { } ofAll)
            return $"{key}={ofAll} (dynamic config of all brokers)";

        SettingDeclaration? setting = Settings.Find(key);
        if (setting?.Role.Discards is not { } rule)
        {
            return SettingAlias.NamesOf(key).FirstOrDefault(Described.Given.ContainsKey) is { } name
                ? $"{name}={SecretFilter.HideInUrl(Described.Given[name])} (static setting of broker {own.Id})"
                : $"{key}={setting?.Definition.Default} (default)";
        }

        Reading reading = Read(image);
        string value = reading.Agreed[setting];
        if (InheritedSettings.In(image).GetValueOrDefault(setting.Key) == value)
            return $"{setting.Key}={rule.Show(value)} ({InheritedSettings.Key})";
        string source = value == StaticValues.DefaultOf(setting) ? "default" : reading.ByBroker
            .Where(each => each.Value[setting] == value).OrderBy(each => each.Key != own.Id)
            .Select(each => $"static setting of broker {each.Key}").FirstOrDefault("static settings of all brokers");
        return $"{setting.Key}={rule.Show(value)} ({source})";
    }

    private Reading Read(ClusterImage image)
    {
        Reading? last = _last;
        var sources = new Sources(
            image.Level, image.Brokers, image.StaticSettings, image.BrokerConfigs, Volatile.Read(ref _peers));
        return last is not null && last.Sources.AreSame(sources) ? last : _last = Compute(image, sources, last);
    }

    private Reading Compute(ClusterImage image, Sources sources, Reading? last)
    {
        SortedDictionary<BrokerId, StaticValues> byBroker = new() { [own.Id] = OwnValues };
        List<BrokerId> unknown = [];
        foreach (BrokerRegistration broker in image.Brokers.Values.Where(each => each.Id != own.Id))
        {
            if (image.StaticSettings.TryGetValue(broker.Id, out var stored))
            {
                byBroker[broker.Id] = new(stored);
                continue;
            }

            // The values of an earlier process count until the new one has described its own.
            Peer? peer = sources.Peers.GetValueOrDefault(broker.Id);
            if (peer?.Values is { } described)
                byBroker[broker.Id] = described;
            if (broker.IsAlive && peer?.Process != broker.Process && image.Level >= FeatureLevel.ClientTunnels)
                unknown.Add(broker.Id);
        }

        var agreed = StaticValues.KeepingMost(byBroker.Values).KeepingAlso(InheritedSettings.In(image));
        if (last is not null && last.Sources.Configs == sources.Configs && last.Agreed.DiscardsLike(agreed))
            return last with { Sources = sources, ByBroker = byBroker, Unknown = unknown };
        BrokerOptions options = agreed.ApplyTo(own);
        BrokerOptions given = ReferenceEquals(options, own) ? Described : StaticValues.AsGiven(options);
        return new(sources, byBroker, unknown, agreed, given, WithDynamic(options, image, own.Id));
    }

    internal static BrokerOptions WithDynamic(BrokerOptions start, ClusterImage image, BrokerId broker) =>
        WithDynamic(start, image.ConfigsOf(BrokerId.None).Concat(image.ConfigsOf(broker)));

    // A value that this version cannot parse was set by a newer one that allows more, and is ignored.
    internal static BrokerOptions WithDynamic(BrokerOptions start, IEnumerable<KeyValuePair<string, string>> configs) =>
        configs.Aggregate(
            start, (options, config) => DynamicSettings.Find(config.Key)?.Set(options, config.Value) ?? options);

    private sealed record Peer(ProcessIncarnation Process, StaticValues? Values);

    /// <summary>The immutable inputs of a reading, each of which is replaced when it changes.</summary>
    private readonly record struct Sources(
        int Level, object Brokers, object Stored, object Configs, ImmutableDictionary<BrokerId, Peer> Peers)
    {
        public bool AreSame(in Sources other) => Level == other.Level && Brokers == other.Brokers
            && Stored == other.Stored && Configs == other.Configs && Peers == other.Peers;
    }

    private sealed record Reading(
        Sources Sources,
        IReadOnlyDictionary<BrokerId, StaticValues> ByBroker,
        IReadOnlyList<BrokerId> Unknown,
        StaticValues Agreed,
        BrokerOptions Static,
        BrokerOptions Options);
}
