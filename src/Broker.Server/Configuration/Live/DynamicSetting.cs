using Broker.Metadata;

namespace Broker.Server.Configuration.Live;

/// <summary>A setting that can be changed while brokers run.</summary>
public sealed class DynamicSetting
{
    private readonly Func<BrokerOptions, string, BrokerOptions?> _with;

    private DynamicSetting(SettingDefinition definition, Func<BrokerOptions, string, BrokerOptions?> with)
    {
        Definition = definition;
        _with = with;
    }

    public SettingDefinition Definition { get; }

    public string Key => Definition.Key;

    /// <summary>Whether it is cluster-wide: the metadata leader applies it, so it cannot be set per broker.</summary>
    public bool IsOfCluster { get; private init; }

    /// <summary>False if a dynamic value is only stored, for compatibility with Kafka.</summary>
    public bool HasEffect => Definition is not IgnoredSetting;

    /// <summary>The feature level from which every broker applies it.</summary>
    internal int RequiredLevel { get; private init; } = FeatureLevel.BrokerConfigs;

    /// <summary>Returns the options with this value applied, or null if the value is invalid.</summary>
    public BrokerOptions? Set(BrokerOptions options, string value) => _with(options, value);

    /// <summary>Returns the value as a broker stores it, or null if it is invalid.</summary>
    public string? Normalize(string value)
    {
        value = ConfigValues.Normalize(Definition.Type, KafkaValues.Translate(Key, value.Trim()));
        return Definition.Read(value) is null ? null : value;
    }

    /// <summary>The same setting, which can be changed only from a feature level on.</summary>
    internal DynamicSetting From(int level) =>
        new(Definition, _with) { IsOfCluster = IsOfCluster, RequiredLevel = level };

    /// <summary>The same setting, which cannot be set per broker.</summary>
    internal DynamicSetting OfCluster() => new(Definition, _with) { IsOfCluster = true, RequiredLevel = RequiredLevel };

    /// <summary>A setting that brokers below <see cref="FeatureLevel.ExtendedConfigs"/> ignore.</summary>
    internal static DynamicSetting Extended(
        SettingDefinition setting, Func<BrokerOptions, string, BrokerOptions?> with) =>
        new(setting, with) { RequiredLevel = FeatureLevel.ExtendedConfigs };

    internal static DynamicSetting Of<T>(
        Setting<T> setting, Func<BrokerOptions, T, BrokerOptions> with, bool isOfCluster = false) =>
        new(setting, (options, text) => setting.Read(text) is T value ? with(options, value) : null)
        {
            IsOfCluster = isOfCluster,
        };
}
