using System.Globalization;

namespace Broker.Metadata;

/// <summary>One config that a topic or a group can have.</summary>
internal sealed class TopicConfigDefinition
{
    private readonly Func<string, bool> _allows;

    private TopicConfigDefinition(
        string name,
        TopicConfigType type,
        string @default,
        string allowed,
        Func<string, bool> allows,
        string documentation)
    {
        Name = name;
        Type = type;
        Default = @default;
        Allowed = allowed;
        Documentation = documentation;
        _allows = allows;
    }

    public string Name { get; }

    public TopicConfigType Type { get; }

    public string Default { get; }

    /// <summary>The values that are taken, in words.</summary>
    public string Allowed { get; }

    public string Documentation { get; }

    /// <summary>Whether a value can discard data. <see cref="DataLoss"/> describes the loss.</summary>
    internal bool CanDiscard { get; private init; }

    public bool Allows(string value) => _allows(value);

    /// <summary>The form in which a value is checked and stored: trimmed, and booleans in lower case.</summary>
    public string Normalize(string value) => ConfigValues.Normalize(Type, value);

    internal static Draft Custom(
        string name,
        TopicConfigType type,
        string @default,
        string allowed,
        Func<string, bool> allows,
        string documentation) => new(name, type, @default, allowed, allows, documentation);

    internal static Draft Whole(
        string name, long @default, long min, long max, string documentation) => new(
            name,
            max > int.MaxValue ? TopicConfigType.Long : TopicConfigType.Int,
            @default.ToString(CultureInfo.InvariantCulture),
            string.Create(CultureInfo.InvariantCulture, $"a whole number from {min} to {max}"),
            text => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
                && value >= min && value <= max,
            documentation);

    internal static Draft Ratio(string name, string @default, string documentation) => new(
        name,
        TopicConfigType.Double,
        @default,
        "a number from 0 to 1",
        text => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double value)
            && value is >= 0 and <= 1,
        documentation);

    internal static Draft Choice(string name, string[] values, string documentation) => new(
        name,
        TopicConfigType.String,
        values[0],
        $"one of {string.Join(", ", values)}",
        text => values.Contains(text, StringComparer.Ordinal),
        documentation);

    internal static Draft Choices(string name, string[] values, string documentation) => new(
        name,
        TopicConfigType.List,
        values[0],
        $"one or more of {string.Join(", ", values)}, separated by commas",
        text => ConfigValues.Items(text).All(part => values.Contains(part, StringComparer.Ordinal)),
        documentation);

    internal static Draft Flag(string name, bool @default, string documentation) => new(
        name,
        TopicConfigType.Boolean,
        @default ? "true" : "false",
        "true or false",
        text => text is "true" or "false",
        documentation);

    /// <summary>A config that has yet to state whether a value can discard data. There is no default.</summary>
    internal sealed class Draft(
        string name, TopicConfigType type, string @default, string allowed, Func<string, bool> allows, string meaning)
    {
        public TopicConfigDefinition Discards =>
            new(name, type, @default, allowed, allows, meaning) { CanDiscard = true };

        public TopicConfigDefinition Keeps => new(name, type, @default, allowed, allows, meaning);
    }
}
