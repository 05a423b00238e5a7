using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Services.Configs;

/// <summary>The configs that are described for a broker, or as the cluster-wide defaults.</summary>
internal static class BrokerConfigEntries
{
    private static readonly SettingDefinition[] Definitions =
    [
        .. Settings.All,
        .. DynamicSettings.MetadataOnly.Except(DynamicSettings.Throttles).Select(setting => setting.Definition),
        BalancerSettings.Maintenance.Definition,
    ];

    /// <summary>Only the configs that are set for all brokers.</summary>
    public static IEnumerable<ConfigEntry> OfCluster(ClusterImage image)
    {
        image = AsDescribed(image);
        foreach (SettingDefinition setting in DefinitionsIn(image, BrokerId.None))
        {
            if (image.ConfigsOf(BrokerId.None).TryGetValue(setting.Key, out string? value))
                yield return Entry(setting, [new ConfigSynonym(setting.Key, value, ConfigSynonym.OnAllBrokers)]);
        }
    }

    /// <param name="defaultReplicas">The built-in replication factor: min(3, voters).</param>
    public static IEnumerable<ConfigEntry> OfBroker(BrokerOptions own, ClusterImage image, int defaultReplicas)
    {
        image = AsDescribed(image);
        return DefinitionsIn(image, own.Id)
            .Select(setting => Entry(setting, SynonymsOf(setting, own, image, defaultReplicas)))
            .Where(entry => entry.Synonyms.Count > 0)
            .Prepend(Draining(own.Id, image))
            .Concat(Derived(own, image))
            .DistinctBy(entry => entry.Name);
    }

    public static ConfigEntry Draining(BrokerId broker, ClusterImage image)
    {
        List<ConfigSynonym> synonyms = [new(DrainingConfig.Name, "false", ConfigSynonym.Default)];
        if (image.IsDraining(broker))
            synonyms.Insert(0, new(DrainingConfig.Name, "true", ConfigSynonym.OnBroker));
        return new(DrainingConfig.Name, TopicConfigType.Boolean, DrainingConfig.Documentation, synonyms, false);
    }

    /// <summary>Of the committed values, only those that no other config or file explains are described.</summary>
    private static ClusterImage AsDescribed(ClusterImage image) => image with
    {
        BrokerConfigs = image.BrokerConfigs.SetItem(
            BrokerId.None, KeptValues.With(image.ConfigsOf(BrokerId.None), KeptSettings.Unrequested(image))),
    };

    /// <summary>Throttles, listeners' limits and configs without effect are described only while set.</summary>
    private static IEnumerable<SettingDefinition> DefinitionsIn(ClusterImage image, BrokerId broker) =>
        image.ConfigsOf(BrokerId.None).Keys.Concat(image.ConfigsOf(broker).Keys)
            .Select(key => DynamicSettings.Find(key)?.Definition).OfType<SettingDefinition>().Except(Definitions)
            .Concat(Definitions).DistinctBy(setting => setting.Key);

    private static ConfigSynonym[] SynonymsOf(
        SettingDefinition setting, BrokerOptions own, ClusterImage image, int defaultReplicas)
    {
        // Tools write back whatever has a dynamic source, so an alias has one only if it was set by that name.
        ConfigSynonym[] synonyms =
        [
            .. ConfigSynonym.Of(setting, own, image).Where(synonym => setting is not SettingAlias
                || synonym.Name == setting.Key || synonym.Source == ConfigSynonym.InConfiguration),
        ];
        if (setting == Settings.ReplicationFactor || setting == Settings.OffsetsReplicas
            || setting == Settings.TransactionReplicas)
        {
            synonyms[^1] = synonyms[^1] with { Value = defaultReplicas.ToString(CultureInfo.InvariantCulture) };
        }

        return synonyms;
    }

    /// <summary>Kafka's keys for values that have other keys here, or are not configurable.</summary>
    private static IEnumerable<ConfigEntry> Derived(BrokerOptions own, ClusterImage image)
    {
        // The registration has the real port of a listener that was bound to port 0.
        string advertised = Urls(image.Brokers.TryGetValue(own.Id, out BrokerRegistration? registration)
            ? registration.Details.Listeners.Select(listener => (listener.Name, listener.Address))
            : own.Listeners.Select(listener => (listener.Name, listener.Advertised)));
        string bound = Urls(own.Listeners.Select(listener => (listener.Name, listener.Bind)));
        return
        [
            Mirror("node.id", TopicConfigType.Int, own.Id.ToString(), Settings.BrokerId.Key),
            Mirror("log.dir", TopicConfigType.List, own.DataDirectory, Settings.DataDirectory.Key),
            Mirror("log.dirs", TopicConfigType.List, own.DataDirectory, Settings.DataDirectory.Key),
            Mirror("listeners", TopicConfigType.List, bound, ListenerSettings.BindKey("NAME")),
            Mirror("advertised.listeners", TopicConfigType.List, advertised, ListenerSettings.AdvertisedKey("NAME")),
            Constant("delete.topic.enable", "true"),
            Constant(TopicConfigTable.UncleanLeaderElection, "false"),
        ];
    }

    private static string Urls(IEnumerable<(string Name, HostAndPort Address)> listeners) =>
        string.Join(',', listeners.Select(listener => $"{listener.Name.ToUpperInvariant()}://{listener.Address}"));

    private static ConfigEntry Mirror(string name, TopicConfigType type, string value, string source) =>
        new(name, type, $"Derived from `{source}`.", [new(name, value, ConfigSynonym.InConfiguration)], true);

    private static ConfigEntry Constant(string name, string value) =>
        new(name, TopicConfigType.Boolean, $"Always {value}.", [new(name, value, ConfigSynonym.Default)], true);

    private static ConfigEntry Entry(SettingDefinition setting, ConfigSynonym[] synonyms) =>
        new(setting.Key, setting.Type, setting.Meaning, synonyms, DynamicSettings.Find(setting.Key) is null);
}
