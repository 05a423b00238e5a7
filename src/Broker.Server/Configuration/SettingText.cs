namespace Broker.Server.Configuration;

/// <summary>An unparsed setting and its origin.</summary>
/// <param name="Origin">The file, variable or argument, as error messages name it.</param>
internal readonly record struct SettingText(string Key, string Value, string Origin)
{
    /// <summary>Set for a properties file, which may hold any Kafka or plugin setting.</summary>
    public bool MayBeUnknown { get; init; }

    /// <summary>Set for a <c>KAFKA_*</c> variable, whose key may be a single word.</summary>
    public bool IsVariable { get; init; }

    /// <summary>Set for a default that the operator did not write.</summary>
    public bool IsAssumed { get; init; }

    /// <summary>The Kafka key that this setting was translated from, if any.</summary>
    public string? WrittenKey { get; private init; }

    public SettingText As(string key, string value) => this with { Key = key, Value = value, WrittenKey = Key };

    /// <summary>The error for a value that is not allowed. Secrets are left out.</summary>
    public string Invalid(string expected)
    {
        bool isSecret = Key.Split('.').Any(word => word is "password" or "secret" or "jaas" or "headers");
        string shown = isSecret ? "" : $"'{SecretFilter.HideInUrl(Value)}' ";
        return $"invalid value {shown}in {Origin}; expected: {expected}.";
    }
}
