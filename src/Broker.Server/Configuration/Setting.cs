using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>A key with a typed value. <paramref name="parse"/> returns null for an invalid value.</summary>
internal sealed class Setting<T>(
    string key, string? @default, string allowed, string meaning, Func<string, object?> parse)
    : SettingDefinition(key, @default, allowed, meaning)
{
    public override TopicConfigType Type { get; } = default(T) switch
    {
        bool => TopicConfigType.Boolean,
        int => TopicConfigType.Int,
        long or TimeSpan => TopicConfigType.Long,
        _ when key.Split('.') is [_, .., "password" or "secret"] => TopicConfigType.Password,
        _ when key.Split('.') is [.., "secret", "key"] or [.., "connection", "string"] => TopicConfigType.Password,
        _ => TopicConfigType.String,
    };

    internal override object? Read(string text) => parse(text);

    /// <summary>Makes this a setting of the broker.</summary>
    /// <param name="apply">Applies a static, dynamic or default value.</param>
    /// <param name="ifUnset">Runs after the default is applied, if that differs from setting the same value.</param>
    internal Setting<T> Declare<TPart>(
        SettingSection<TPart> section,
        Func<TPart, T, TPart> apply,
        SettingRole role,
        DynamicScope? dynamic = null,
        Func<TPart, TPart>? ifUnset = null)
    {
        section.Table.Add(new(this, role, dynamic)
        {
            Apply = (options, value) =>
                section.With(options, apply(section.Of(options), value == SettingKind.NoAddress ? default! : (T)value)),
            IfUnset = ifUnset is null ? null : options => section.With(options, ifUnset(section.Of(options))),
        });
        return this;
    }

    /// <summary>Declares a setting that a reader binds, because it has a meaning only together with others.</summary>
    internal Setting<T> Declare(SettingTable table, SettingRole role)
    {
        table.Add(new(this, role, Dynamic: null));
        return this;
    }
}
