using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Metadata.Fields;
using Broker.Yaml;

namespace Broker.Workflows.Setup.Files;

/// <summary>
/// The arguments of an exchange, queue or binding. They are compared as JSON with sorted keys. Types matter, because a
/// headers exchange distinguishes 1, 1.0 and "1".
/// </summary>
internal static partial class ArgumentTable
{
    public static readonly FieldType Type = new(
        $"a mapping such as {{x-match: any}}, with unique keys of at most {FieldTable.MaxNameBytes} bytes",
        text => text,
        """{"type":["object","null"]}""")
    { ReadNode = Read, Write = text => Json.OfArguments(Parse(text))! };

    /// <summary>Null if the node is not a valid table. Erlang writes an empty one as a list.</summary>
    public static string? Read(Node node) => node is { IsNull: true } or { Items: [] } ? "{}"
        : node.Members is not null && HasValidKeys(node) ? Format(node)
        : null;

    /// <summary>Null for an empty table.</summary>
    public static string? Format(IEnumerable<KeyValuePair<string, JsonElement>>? table) => table?.Any() == true
        ? Format(new Node(0) { Members = [.. table.Select(each => new Member(each.Key, 0, NodeOf(each.Value)))] })
        : null;

    public static Dictionary<string, JsonElement> Parse(string? text) =>
        JsonElement.Parse(text ?? "{}").EnumerateObject().ToDictionary(each => each.Name, each => each.Value);

    /// <summary>A number or boolean if the text is one, and otherwise a string.</summary>
    public static JsonElement ValueOf(string text) =>
        JsonElement.Parse(Format(new Node(0) { Text = text }));

    public static FieldTable ToFields(string? text) => FieldJson.ToTable(Parse(text));

    /// <summary>RabbitMQ's policies spell keys without x-, and such an argument would have no effect.</summary>
    public static string? CheckPolicy(IEnumerable<string> keys) => keys.Where(key => key is not ['x', '-', ..])
        .Select(key => $"a policy has queue arguments; write '{key}' as 'x-{key}'").FirstOrDefault();

    private static bool HasValidKeys(Node node) => node.Members is not { } members
        ? node.Items?.TrueForAll(HasValidKeys) ?? true
        : members.DistinctBy(each => each.Key).Count() == members.Count
            && members.TrueForAll(each => FieldType.ShortText.Parse(each.Key) is not null && HasValidKeys(each.Value));

    private static Node NodeOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object =>
            new(0) { Members = [.. json.EnumerateObject().Select(at => new Member(at.Name, 0, NodeOf(at.Value)))] },
        JsonValueKind.Array => new(0) { Items = [.. json.EnumerateArray().Select(NodeOf)] },
        JsonValueKind.String or JsonValueKind.Null => new(0) { Text = json.GetString(), IsQuoted = true },
        _ => new(0) { Text = json.GetRawText() },
    };

    private static string Format(Node node) => node switch
    {
        { Members: { } members } => "{" + string.Join(',', members.OrderBy(each => each.Key, StringComparer.Ordinal)
            .Select(each => $"{Json.Quote(each.Key)}:{Format(each.Value)}")) + "}",
        { Items: { } items } => $"[{string.Join(',', items.Select(Format))}]",
        { Text: { } text } => (node.IsQuoted ? null : Literal(text)) ?? Json.Quote(text),
        _ => "null",
    };

    private static string? Literal(string text)
    {
        if (!Number().IsMatch(text))
            return text.ToLowerInvariant() is ("true" or "false") and var flag ? flag : null;
        if (long.TryParse(text, CultureInfo.InvariantCulture, out long integer))
            return integer.ToString(CultureInfo.InvariantCulture);
        double real = double.Parse(text, CultureInfo.InvariantCulture);
        string digits = real.ToString(CultureInfo.InvariantCulture);
        return !double.IsFinite(real) ? null : digits.AsSpan().ContainsAny('.', 'E') ? digits : $"{digits}.0";
    }

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?\z")]
    private static partial Regex Number();
}
