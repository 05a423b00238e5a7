using System.Text;
using System.Text.Json;
using Broker.Yaml;

namespace Broker.Workflows.Setup.Files;

/// <summary>Parses JSON that may have comments and trailing commas.</summary>
internal sealed class JsonSyntax(string text, HeapCheck? heap)
{
    private readonly byte[] _bytes = Encoding.UTF8.GetBytes(text);
    private readonly KeyTable _keys = new();
    private int _counted;
    private int _line = 1;

    /// <exception cref="SyntaxException">The text is not JSON.</exception>
    public List<Node> Parse()
    {
        Utf8JsonReader reader = new(_bytes, new JsonReaderOptions
        {
            AllowTrailingCommas = true,
            AllowMultipleValues = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = Node.MaxDepth,
        });
        try
        {
            return ReadItems(ref reader);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The parser's message quotes the input, which may be a password.
            throw new SyntaxException(
                (e as JsonException)?.LineNumber + 1 ?? _line,
                reader.CurrentDepth >= Node.MaxDepth - 1
                    ? $"values are nested more than {Node.MaxDepth} deep"
                    : "invalid JSON; check the commas, double quotes, backslashes and brackets up to this line");
        }
    }

    private List<Node> ReadItems(ref Utf8JsonReader reader)
    {
        List<Node> items = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            items.Add(Read(ref reader));
        return items;
    }

    private List<Member> ReadMembers(ref Utf8JsonReader reader)
    {
        List<Member> members = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            (int line, string key) = (LineAt(reader.TokenStartIndex), _keys.Share(reader.GetString()!));
            reader.Read();
            members.Add(new(key, line, Read(ref reader)));
        }

        return members;
    }

    private Node Read(ref Utf8JsonReader reader)
    {
        heap?.Require();
        int line = LineAt(reader.TokenStartIndex);
        return reader.TokenType switch
        {
            JsonTokenType.StartObject => new(line) { Members = ReadMembers(ref reader) },
            JsonTokenType.StartArray => new(line) { Items = ReadItems(ref reader) },
            JsonTokenType.String or JsonTokenType.Null => new(line) { Text = reader.GetString(), IsQuoted = true },
            _ => new(line) { Text = Encoding.UTF8.GetString(reader.ValueSpan) },
        };
    }

    private int LineAt(long index)
    {
        _line += _bytes.AsSpan(_counted..(int)index).Count((byte)'\n');
        _counted = (int)index;
        return _line;
    }
}
