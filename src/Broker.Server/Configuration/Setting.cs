using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>A key with a typed value. <paramref name="parse"/> returns null for an invalid value.</summary>
public sealed class Setting<T>(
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
}
