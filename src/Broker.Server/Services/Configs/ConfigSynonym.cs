using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Configs;

/// <summary>
/// A config's value from one source. In a list of synonyms, the first is in effect and the rest are its fallbacks.
/// </summary>
/// <param name="Source">Kafka's code for the config source.</param>
internal readonly record struct ConfigSynonym(string Name, string? Value, sbyte Source)
{
    public const sbyte OnTopic = 1;
    public const sbyte OnBroker = 2;
    public const sbyte OnAllBrokers = 3;
    public const sbyte InConfiguration = 4;
    public const sbyte Default = 5;
    public const sbyte OnLogger = 6;
    public const sbyte OnGroup = 8;

    /// <param name="own">The broker's static configuration.</param>
    public static IEnumerable<ConfigSynonym> Of(SettingDefinition setting, BrokerOptions own, ClusterImage image)
    {
        bool isSecret = setting.Type == TopicConfigType.Password;
        string key = (setting as SettingAlias)?.Target ?? setting.Key;
        if (own.Raised?.GetValueOrDefault(key) is { } kept)
            yield return new ConfigSynonym(key, kept, InConfiguration);

        (IReadOnlyDictionary<string, string>, sbyte)[] scopes =
        [
            (image.ConfigsOf(own.Id), OnBroker),
            (image.ConfigsOf(BrokerId.None), OnAllBrokers),
            (own.Given, InConfiguration),
        ];
        foreach ((IReadOnlyDictionary<string, string> values, sbyte source) in scopes)
        {
            foreach (string name in SettingAlias.NamesOf(key).Where(values.ContainsKey))
                yield return new ConfigSynonym(name, isSecret ? null : SecretFilter.HideInUrl(values[name]), source);
        }

        if (setting.Default is not null)
        {
            string value = own.Derived?.GetValueOrDefault(setting.Key) ?? setting.Default;
            yield return new ConfigSynonym(setting.Key, isSecret ? null : value, Default);
        }
    }

    /// <summary>The value in the unit of the named config, of which this is a synonym.</summary>
    public string? ValueFor(string config) => Name == config ? Value : SettingAlias.Convert(Value, Name, config);
}
