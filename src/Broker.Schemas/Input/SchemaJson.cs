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
