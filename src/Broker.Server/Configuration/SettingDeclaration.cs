using System.Globalization;

namespace Broker.Server.Configuration;

/// <summary>All that is known about a setting. Loading, dynamic configs, dry runs and agreement use it.</summary>
/// <param name="Dynamic">Null if a change needs a restart.</param>
internal sealed record SettingDeclaration(SettingDefinition Definition, SettingRole Role, DynamicScope? Dynamic)
{
    public string Key => Definition.Key;

    /// <summary>Applies a parsed value. Null if a reader binds the setting together with others.</summary>
    public Func<BrokerOptions, object, BrokerOptions>? Apply { get; init; }

    /// <summary>Runs after the default is applied.</summary>
    public Func<BrokerOptions, BrokerOptions>? IfUnset { get; init; }

    public BrokerOptions Bind(BrokerOptions options, SettingValues values)
    {
        if (Apply is null || values.Get(Key, Definition) is not { } value)
            return options;
        options = Apply(options, value);
        return IfUnset is null || values.Given.ContainsKey(Key) ? options : IfUnset(options);
    }

    /// <summary>The canonical text, which is equal for equal values. Not for a local setting.</summary>
    public string ValueIn(BrokerOptions options) => Role.Read!(options, Definition) switch
    {
        null => "auto",
        string text => SecretFilter.HideInUrl(text),
        TimeSpan time => Text(time < TimeSpan.Zero ? -1 : time.Ticks / TimeSpan.TicksPerMillisecond),
        var other => Text(other).ToLowerInvariant(),
    };

    /// <summary>Applies any broker's value. An embedding program may exceed the range that a file allows.</summary>
    public BrokerOptions With(BrokerOptions options, string text)
    {
        const long LongestMs = long.MaxValue / TimeSpan.TicksPerMillisecond;
        bool isNumber = long.TryParse(text, CultureInfo.InvariantCulture, out long number);
        object? value = Definition switch
        {
            Setting<TimeSpan> when isNumber => TimeSpan.FromMilliseconds(Math.Clamp(number, -1, LongestMs)),
            Setting<int> when isNumber => int.CreateSaturating(number),
            Setting<long> when isNumber => number,
            _ => Definition.Read(text),
        };
        return value is null || Apply is null ? options : Apply(options, value);
    }

    private static string Text(object value) => Convert.ToString(value, CultureInfo.InvariantCulture)!;
}

/// <summary>How a setting can be changed while brokers run.</summary>
internal enum DynamicScope
{
    /// <summary>For one broker or for all.</summary>
    PerBroker,

    /// <summary>Only for all brokers, because the metadata leader applies it.</summary>
    ClusterWide,
}
