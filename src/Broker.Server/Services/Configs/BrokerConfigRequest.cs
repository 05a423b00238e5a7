using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Services.Configs;

/// <summary>
/// Parses a request to change the configs of one broker or of all. Names and values are validated here, by the rules
/// that apply at startup; the metadata leader only stores them.
/// </summary>
internal static class BrokerConfigRequest
{
    /// <summary>Returns null if the request is valid, and otherwise the reason.</summary>
    public static string? Read(
        ConfigResource resource, BrokerOptions own, ClusterImage image, out BrokerConfigWish wish)
    {
        wish = null!;
        if (ReadBroker(resource.Name, out BrokerId broker) is { } noBroker)
            return noBroker;

        // A request that replaces all configs also resets broker.draining, unless it names that config.
        bool? isDraining = resource.ReplacesAll && broker != BrokerId.None ? false : null;
        List<ConfigChange> changes = [];
        foreach (ConfigChange given in resource.Changes.Where(change => !DeletesNothing(change)))
        {
            if (broker == own.Id && RestatesStore(given, own))
                continue;

            ConfigChange change = Normalize(given, image.ConfigsOf(broker));
            if ((Check(change, broker) ?? CheckListener(change, own) ?? CheckCordon(change, broker, own)) is { } error)
                return error;

            if (change.Name != DrainingConfig.Name)
                changes.Add(change);
            else if (DrainingConfig.Read(change, out bool isSet) is { } noMark)
                return noMark;
            else
                isDraining = isSet;
        }

        wish = new BrokerConfigWish(broker, resource.ReplacesAll, [.. changes], isDraining);

        // Settings constrain each other, so the values that stay count too.
        BrokerOptions inherited = broker == BrokerId.None ? own : LiveOptions.WithDynamic(own, image, BrokerId.None);
        IEnumerable<KeyValuePair<string, string>> kept =
            resource.ReplacesAll ? [] : image.ConfigsOf(broker).RemoveRange(changes.Select(change => change.Name));
        return DynamicSettings.CheckValues(
            LiveOptions.WithDynamic(inherited, kept),
            changes.Where(change => change.Operation == ConfigOperation.Set)
                .Select(change => KeyValuePair.Create(change.Name, change.Value!)),
            LiveOptions.WithDynamic(own, image, broker));
    }

    /// <summary>
    /// Parses a broker id, or the empty name that stands for all brokers. Returns null, or the error.
    /// </summary>
    public static string? ReadBroker(string resource, out BrokerId broker)
    {
        int id = BrokerId.None.Value;
        bool isKnown = resource.Length == 0
            || int.TryParse(resource, NumberStyles.None, CultureInfo.InvariantCulture, out id);
        broker = new BrokerId(id);
        return isKnown ? null : $"'{resource}' is not a broker id.";
    }

    // Tools delete keys without looking whether they are set. A near miss of a real key is still reported.
    private static bool DeletesNothing(ConfigChange change) =>
        change is { Operation: ConfigOperation.Delete, Name: not DrainingConfig.Name }
        && DynamicSettings.Find(change.Name) is null
        && ListenerSettings.Match(change.Name) is null
        && !NearestName.IsMisspelling(
            change.Name, DynamicSettings.All.Select(setting => setting.Key).Append(DrainingConfig.Name));

    // Kafka's way to reload a certificate is to set its location again. Here a changed file is reloaded anyway.
    private static bool RestatesStore(ConfigChange change, BrokerOptions own) =>
        change.Operation == ConfigOperation.Set
        && SecuritySettings.MatchOverride(change.Name) is var (listener, setting)
        && own.Security.Listeners.GetValueOrDefault(listener)?.Tls is not null
        && setting.Key switch
        {
            "ssl.keystore.type" or "ssl.truststore.type" => true,
            "ssl.keystore.location" or "ssl.truststore.location" =>
                change.Value == (own.Given.GetValueOrDefault(change.Name) ?? own.Given.GetValueOrDefault(setting.Key)),
            _ => false,
        };

    private static string? CheckCordon(ConfigChange change, BrokerId broker, BrokerOptions own) =>
        change is { Name: ClusterImage.CordonConfig, Operation: ConfigOperation.Set } && broker == own.Id
            ? CordonConfig.Check(change.Value!, own.DataDirectory)
            : null;

    // Also limits the number of stored keys.
    private static string? CheckListener(ConfigChange change, BrokerOptions own) =>
        change.Operation == ConfigOperation.Set && change.Name.Split('.', 4) is ["listener", "name", var name, _]
        && own.Listeners.All(listener => listener.Name != name)
            ? $"{change.Name}: there is no listener '{name}'."
            : null;

    /// <summary>Puts the value in its stored form, and turns a list operation into a plain set.</summary>
    private static ConfigChange Normalize(ConfigChange change, IReadOnlyDictionary<string, string> current)
    {
        if (change.Value is not { } value || DynamicSettings.Find(change.Name)?.Definition is not { } setting)
            return change;
        if (setting.Type != TopicConfigType.List || change.Operation is ConfigOperation.Set or ConfigOperation.Delete)
        {
            value = KafkaValues.Translate(change.Name, value.Trim());
            return change with { Value = ConfigValues.Normalize(setting.Type, value) };
        }

        string list = current.GetValueOrDefault(change.Name) ?? setting.Default ?? "";
        return new ConfigChange(change.Name, ConfigOperation.Set, ConfigValues.Edit(list, change.Operation, value));
    }

    private static string? Check(ConfigChange change, BrokerId broker)
    {
        // Releases up to 1.3.0 also stored it for all brokers.
        if (change is { Name: ClusterImage.CordonConfig, Operation: ConfigOperation.Delete })
            return null;

        string name = change.Name;
        string? unknown = name == DrainingConfig.Name
            ? broker == BrokerId.None ? $"{name} is a per-broker config: specify a broker id." : null
            : DynamicSettings.CheckName(name, ofAllBrokers: broker == BrokerId.None);
        return unknown ?? (change.Operation switch
        {
            ConfigOperation.Set or ConfigOperation.Delete => null,
            _ => $"{name} is not a list: it can only be set or deleted.",
        });
    }
}
