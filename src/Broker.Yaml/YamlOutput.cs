using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Broker.Yaml;

/// <summary>Writes a JSON tree as YAML.</summary>
internal static partial class YamlOutput
{
    public static string Of(JsonNode root)
    {
        using StringWriter text = new();
        Emitter emitter = new(text, EmitterSettings.Default.WithNewLine("\n").WithIndentedSequences());
        ParsingEvent[] events =
            [new StreamStart(), new DocumentStart(), .. Events(root), new DocumentEnd(true), new StreamEnd()];
        Array.ForEach(events, emitter.Emit);

        // These are always inside double quotes. Unescaped, they could reorder the text in a terminal or a review.
        return Invisible().Replace(text.ToString(), match => $"\\u{(int)match.Value[0]:X4}");
    }

    private static IEnumerable<ParsingEvent> Events(JsonNode? node) => node switch
    {
        null => [new Scalar("null")],
        JsonValue table when table.GetValueKind() == JsonValueKind.Object => Events(JsonNode.Parse($"{table}")),
        JsonObject members =>
        [
            new MappingStart(),
            .. members.SelectMany(member => Events(member.Key).Concat(Events(member.Value))),
            new MappingEnd(),
        ],
        JsonArray items =>
        [
            new SequenceStart(
                default, default, true, items is [JsonObject, ..] ? SequenceStyle.Block : SequenceStyle.Flow),
            .. items.SelectMany(Events),
            new SequenceEnd(),
        ],
        _ when node.GetValueKind() == JsonValueKind.String && !PlainText().IsMatch($"{node}") =>
            [new Scalar(default, default, $"{node}", ScalarStyle.DoubleQuoted, true, true)],
        _ => [new Scalar($"{node}")],
    };

    /// <summary>Text that no version of YAML takes for a number, a boolean or null.</summary>
    [GeneratedRegex(@"^(?!(?i:y|n|yes|no|on|off|true|false|null)\z)([A-Za-z][A-Za-z0-9_.:,-]*|[1-9][0-9]*[A-Za-z]+)\z")]
    private static partial Regex PlainText();

    [GeneratedRegex(@"\p{Cf}")]
    private static partial Regex Invisible();
}
