using Broker.Metadata;

namespace Broker.Server.Configuration.Live;

/// <summary>A setting that can be changed while brokers run.</summary>
internal sealed class DynamicSetting
{
    private readonly DynamicScope _scope;
    private readonly SettingDeclaration? _declared;

    internal DynamicSetting(SettingDefinition definition, DynamicScope scope, SettingDeclaration? declared) =>
        (Definition, _scope, _declared) = (definition, scope, declared);

    public SettingDefinition Definition { get; }

    public string Key => Definition.Key;

    /// <summary>Whether it is cluster-wide: the metadata leader applies it, so it cannot be set per broker.</summary>
    public bool IsOfCluster => _scope == DynamicScope.ClusterWide;

    /// <summary>False if a dynamic value is only stored: the key is Kafka's, or is retired.</summary>
    public bool HasEffect => Definition is not (IgnoredSetting or RetiredSetting);

    /// <summary>Returns the options with this value applied, or null if the value is invalid.</summary>
    public BrokerOptions? Set(BrokerOptions options, string value) =>
        Definition.Read(value) is { } parsed ? _declared?.Apply?.Invoke(options, parsed) ?? options : null;

    /// <summary>Returns the value as a broker stores it, or null if it is invalid.</summary>
    public string? Normalize(string value)
    {
        value = ConfigValues.Normalize(Definition.Type, KafkaValues.Translate(Key, value.Trim()));
        return Definition.Read(value) is null ? null : value;
    }

    /// <summary>Describes what a change of the effective value discards; null for nothing.</summary>
    public string? DescribeLoss(string? before, string? after) =>
        before == after ? null : _declared?.Role.Discards?.Loss(before, after);

    /// <summary>A config that has no static value and changes no option.</summary>
    internal static DynamicSetting StoredOnly(SettingDefinition setting, DynamicScope scope) =>
        new(setting, scope, declared: null);
}
