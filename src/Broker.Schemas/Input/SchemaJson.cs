using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>The JSON text of an Avro or JSON schema, which may have comments. It knows where each value is.</summary>
internal sealed class SchemaJson : IDisposable
{
    private readonly SchemaSource _source;
    private readonly byte[] _utf8;
    private readonly JsonDocument _document;

    // Indexes of the values that pointers pass through, by offset, since a JsonElement searches linearly.
    private readonly Dictionary<int, Dictionary<string, JsonElement>> _properties = [];
    private readonly Dictionary<int, JsonElement[]> _items = [];

    public SchemaJson(SchemaSource source)
    {
        _source = source;
        _utf8 = Encoding.UTF8.GetBytes(source.Text);
        Scan();
        _document = JsonDocument.Parse(
            _utf8,
            new JsonDocumentOptions
            {
                CommentHandling = JsonCommentHandling.Skip,
                MaxDepth = SchemaLimits.MaxSchemaDepth,
            });
    }

    public JsonElement Root => _document.RootElement;

    public string? Name => _source.Name;

    /// <summary>The memory of a copy of the value: its text, and 12 bytes for each of its tokens.</summary>
    public static long BytesOfClone(JsonElement value) =>
        200 + (JsonMarshal.GetRawUtf8Value(value).Length *
            (value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? 13L : 1L));

    /// <summary>The byte at which a value of this document starts, which also identifies the value.</summary>
    public int OffsetOf(JsonElement value) =>
        new ReadOnlySpan<byte>(_utf8).Overlaps(JsonMarshal.GetRawUtf8Value(value), out int offset) ? offset : 0;

    /// <summary>Follows one segment of a JSON pointer: the name of a property, or the index of an item.</summary>
    public bool TryGetMember(JsonElement value, string segment, out JsonElement member)
    {
        member = default;
        if (value.ValueKind == JsonValueKind.Object)
        {
            ref var properties = ref CollectionsMarshal.GetValueRefOrAddDefault(_properties, OffsetOf(value), out _);
            properties ??= value.EnumerateObject().ToDictionary(each => each.Name, each => each.Value);
            return properties.TryGetValue(segment, out member);
        }

        if (value.ValueKind != JsonValueKind.Array ||
            !int.TryParse(segment, NumberStyles.None, CultureInfo.InvariantCulture, out int index) ||
            index >= value.GetArrayLength())
        {
            return false;
        }

        if (index < 16)
        {
            member = value[index];
            return true;
        }

        ref var items = ref CollectionsMarshal.GetValueRefOrAddDefault(_items, OffsetOf(value), out _);
        items ??= [.. value.EnumerateArray()];
        member = items[index];
        return true;
    }

    public SchemaException Error(JsonElement at, string message) => Error(OffsetOf(at), message);

    public SchemaException TooDeep(JsonElement at) =>
        Error(at, "the schema is nested too deeply. Give inner types names and refer to them.");

    public void Dispose() => _document.Dispose();

    private SchemaException Error(long offset, string message) =>
        _source.Error(Encoding.UTF8.GetCharCount(_utf8, 0, (int)Math.Min(offset, _utf8.Length)), message);

    /// <summary>Finds what the document would accept or report without a position.</summary>
    private void Scan()
    {
        var reader = new Utf8JsonReader(
            _utf8,
            new JsonReaderOptions
            {
                CommentHandling = JsonCommentHandling.Skip,
                MaxDepth = SchemaLimits.MaxSchemaDepth + 1,
            });
        var names = new Stack<HashSet<string>>();
        try
        {
            while (reader.Read())
            {
                switch (reader.TokenType)
                {
                    case JsonTokenType.StartObject or JsonTokenType.StartArray
                        when reader.CurrentDepth >= SchemaLimits.MaxSchemaDepth:
                        throw Error(
                            reader.TokenStartIndex,
                            $"the schema is nested more than {SchemaLimits.MaxSchemaDepth} levels deep. " +
                            "Give inner types names and refer to them.");
                    case JsonTokenType.StartObject:
                        names.Push([]);
                        break;
                    case JsonTokenType.EndObject:
                        names.Pop();
                        break;
                    case JsonTokenType.PropertyName when !names.Peek().Add(reader.GetString()!):
                        throw Error(
                            reader.TokenStartIndex,
                            $"the key '{Excerpt.Of(reader.GetString())}' appears twice in one object. Remove one.");
                    case JsonTokenType.String when reader.ValueIsEscaped:
                        _ = reader.GetString();
                        break;
                }
            }
        }
        catch (InvalidOperationException)
        {
            throw Error(reader.TokenStartIndex, JsonInput.LoneSurrogate);
        }
        catch (JsonException exception)
        {
            int start = 0;
            for (long line = 0; line < exception.LineNumber; line++)
            {
                start += _utf8.AsSpan(start).IndexOf((byte)'\n') + 1;
            }

            throw Error(
                start + exception.BytePositionInLine.GetValueOrDefault(),
                $"invalid JSON: {JsonInput.CauseOf(exception)} Fix the syntax there.");
        }
    }
}
