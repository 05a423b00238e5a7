using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>What it means if brokers have different static values of a setting.</summary>
internal sealed class SettingRole
{
    /// <summary>Brokers may differ, and never compare the value. Every secret is local.</summary>
    public static readonly SettingRole Local = new(null);

    private SettingRole(Func<BrokerOptions, SettingDefinition, object?>? read) => Read = read;

    public bool IsLocal => Read is null;

    /// <summary>Returns the value that brokers compare, in the setting's unit; null stands for <c>auto</c>.</summary>
    public Func<BrokerOptions, SettingDefinition, object?>? Read { get; }

    /// <summary>Null unless the setting can discard data.</summary>
    public DiscardRule? Discards { get; private init; }

    /// <summary>Brokers compare a phrase for the effect of several settings, which DescribeConfigs lacks.</summary>
    public bool IsEffect { get; private init; }

    /// <summary>A difference makes security or results depend on the broker, so health reports it.</summary>
    public static SettingRole MustAgree(Func<BrokerOptions, object?> read) => new((options, _) => read(options));

    /// <summary>Like <see cref="MustAgree"/>, for a setting that a reader binds.</summary>
    /// <param name="isSet">The value is a list whose order has no meaning.</param>
    public static SettingRole MustAgreeAsGiven(bool isSet = false) => new((options, setting) =>
    {
        string text = options.Given.GetValueOrDefault(setting.Key, setting.Default!);
        return isSet ? SetOf(ConfigValues.Items(text)) : ConfigValues.Normalize(setting.Type, text);
    });

    /// <summary>Like <see cref="MustAgree"/>; see <see cref="IsEffect"/>.</summary>
    public static SettingRole MustAgreeOnEffect(Func<BrokerOptions, string> describe) =>
        new((options, _) => describe(options)) { IsEffect = true };

    /// <summary>The cluster has one value, which a file can only raise. Health reports a difference.</summary>
    public static SettingRole CanDiscard(Func<BrokerOptions, object?> read, DiscardRule rule) =>
        new((options, _) => read(options)) { Discards = rule };

    /// <summary>The canonical text of a list whose order has no meaning.</summary>
    public static string SetOf(IEnumerable<string> items, char separator = ',') =>
        string.Join(separator, items.Where(item => item.Length > 0).Distinct().Order(StringComparer.Ordinal));
}
