using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Metadata;
using Broker.Model;
using Broker.Yaml;

namespace Broker.Workflows.Setup.Files;

/// <summary>How a value is read from a setup file, written to one, and described to editors.</summary>
/// <param name="Expected">Completes "it must be".</param>
/// <param name="Parse">Returns the one spelling in which values are compared, or null for an invalid one.</param>
/// <param name="Schema">A JSON Schema.</param>
internal sealed record FieldType(string Expected, Func<string, string?> Parse, string Schema = """{"type":"string"}""")
{
    private const string NumberOrUnits = """{"type":["integer","string"]}""";

    public static readonly FieldType Flag = new(
        "true or false",
        text => text.ToLowerInvariant() switch
        {
            "true" or "yes" or "on" => "true",
            "false" or "no" or "off" => "false",
            _ => null,
        },
        """{"type":"boolean"}""")
    { Write = Typed };

    public static readonly FieldType TopicName = new(
        $"1 to {TopicNames.MaxLength} ASCII letters, digits, '.', '_' and '-'",
        text => TopicNames.Check(text) is null ? text : null,
        """{"type":"string","pattern":"^[A-Za-z0-9._-]{1,249}$"}""");

    public static readonly FieldType ShortText =
        new("text of at most 255 bytes", text => Encoding.UTF8.GetByteCount(text) <= byte.MaxValue ? text : null);

    public static readonly FieldType Address = new(
        "an IP address or '*'",
        text => text == "*" || ClientAddress.Normalize(text) is not null ? text : null);

    public static readonly FieldType AddressOrRange = new(
        "an IP address, a range such as 10.0.0.0/8, or '*'",
        text => ClientAddress.RangeOf(text) is not null ? text : Address.Parse(text));

    public static readonly FieldType PositiveNumber = new(
        "a number greater than 0",
        text => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            && number is > 0 and <= long.MaxValue ? $"{number}" : null,
        """{"type":"number","exclusiveMinimum":0}""")
    { Write = text => double.Parse(text, CultureInfo.InvariantCulture) };

    public Func<string, JsonNode> Write { get; init; } = text => text;

    /// <summary>Whether the file may give a list, whose items are then joined by commas.</summary>
    public bool IsList { get; init; }

    /// <summary>For a structured value: turns it into text, or returns null if it is invalid.</summary>
    public Func<Node, string?>? ReadNode { get; init; }

    public static FieldType Text(int maxLength) =>
        new($"1 to {maxLength} characters", text => text.Length > 0 && text.Length <= maxLength ? text : null);

    public static FieldType Count(long min, long max = int.MaxValue) => new(
        $"a whole number from {min} to {max}",
        text => Units.None.Parse(text) is { } number && number >= min && number <= max ? $"{number}" : null,
        $$"""{"type":"integer","minimum":{{min}}}""")
    { Write = text => long.Parse(text, CultureInfo.InvariantCulture) };

    public static FieldType Size(long min) => new(
        $"a size such as 1048576, 512MiB or 10GiB, from {min} to {long.MaxValue}",
        text => Units.Bytes.Parse(text) is { } bytes && bytes >= min ? $"{bytes}" : null,
        NumberOrUnits)
    { Write = text => Typed(Units.Bytes.Format(long.Parse(text, CultureInfo.InvariantCulture))) };

    /// <summary>Needs a unit, because options count in seconds and configs in milliseconds.</summary>
    /// <param name="never">The stored value that switches it off.</param>
    public static FieldType Duration(string never) => new(
        "a duration with a unit, such as 500ms, 30s, 5m, 1h or 7d, or 0 for never",
        text => Units.Milliseconds.Parse(text) switch
        {
            0 or -1 => never,
            > 0 and var time when char.IsLetter(text[^1]) => $"{time}",
            _ => null,
        },
        NumberOrUnits)
    { Write = text => Typed(Units.Milliseconds.Format(Math.Max(0, long.Parse(text, CultureInfo.InvariantCulture)))) };

    public static FieldType Choice(params string[] names) => new(
        $"one of {string.Join(", ", names)}",
        text => Array.Find(names, name => Fold(name) == Fold(text)),
        $$"""{"enum":["{{string.Join("\",\"", names)}}"]}""");

    public static FieldType ListOf(FieldType item) => new(
        $"a list in which each item is {item.Expected}",
        text => text.Split(',', StringSplitOptions.TrimEntries).Select(item.Parse).ToArray() is var items
            && items.All(each => each is not null) ? string.Join(',', items) : null,
        $$"""{"type":["array","string"],"items":{{item.Schema}}}""")
    { IsList = true, Write = text => text.Split(',').ToJson() };

    /// <summary>A boolean, a number that no JSON tool rounds, or else a string.</summary>
    public static JsonNode Typed(string text) => text switch
    {
        "true" or "false" => JsonValue.Create(text == "true"),
        { Length: < 16 } when long.TryParse(text, CultureInfo.InvariantCulture, out long number) && $"{number}" == text
            => JsonValue.Create(number),
        _ => JsonValue.Create(text),
    };

    /// <summary>Makes DESCRIBE_CONFIGS, describe-configs and DescribeConfigs equal.</summary>
    public static string Fold(string name) => name.Replace("_", "").Replace("-", "").ToLowerInvariant();
}
