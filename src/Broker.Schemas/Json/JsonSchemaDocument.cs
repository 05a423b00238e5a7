using System.Runtime.InteropServices;
using System.Text.Json;

namespace Broker.Schemas;

internal sealed class JsonSchemaDocument : ParsedSchema
{
    private readonly Subschema _root;

    private JsonSchemaDocument(Subschema root, string canonical, string? title, long modelBytes)
        : base(SchemaFormat.Json, canonical, title, modelBytes) => _root = root;

    public override string Normalized
    {
        get
        {
            using var json = new SchemaJson(new SchemaSource(null, Canonical));
            return Print(json.Root, sorted: true);
        }
    }

    public override IEnumerable<string> FieldNames => _root.Properties?.Keys ?? Enumerable.Empty<string>();

    private UInt128 ReferencesHash { get; init; }

    public static JsonSchemaDocument Create(SchemaSource main, List<SchemaSource> references)
    {
        using var compiler = new JsonSchemaCompiler();
        var (root, json) = compiler.Compile(main, references);
        string? title = json.ValueKind == JsonValueKind.Object && json.TryGetProperty("title", out var value) &&
            value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
        using var digest = new Digest();
        var sorted = references.OrderBy(each => each.Name, StringComparer.Ordinal);
        digest.Add(sorted.SelectMany(each => new[] { each.Name!, each.Text }), digest.Add);
        return new JsonSchemaDocument(root, Print(json, sorted: false), title, compiler.Definitions.Bytes)
        {
            ReferencesHash = digest.Value,
        };
    }

    private protected override void Identify(Digest digest, SchemaMatch match)
    {
        using var json = new SchemaJson(new SchemaSource(null, Canonical));
        digest.Add(json.Root, match.HasFlag(SchemaMatch.Normalized), rounds: false);
        digest.Add($"{ReferencesHash}");
    }

    private protected override void Compare(ParsedSchema writer, Findings findings) =>
        new JsonCompatibility(findings).Includes(_root, ((JsonSchemaDocument)writer)._root, FieldPath.Root);

    private protected override Fault? Check(ReadOnlySpan<byte> payload, ref WorkBudget budget)
    {
        using var input = JsonInput.Parse(payload, SchemaLimits.MaxPayloadDepth);
        return JsonValidator.Check(_root, input.Root, ref budget);
    }

    private protected override void WriteJson(ReadOnlySpan<byte> payload, JsonOutput output)
    {
        using var input = JsonInput.Parse(payload, SchemaLimits.MaxPayloadDepth);
        byte[] compact = Compact(input.Root);
        output.Reserve(compact.Length);
        output.Writer.WriteRawValue(compact, skipInputValidation: true);
    }

    private protected override byte[] Encode(JsonElement value, string? messageName, WorkBudget budget) =>
        Compact(value);

    /// <summary>Drops whitespace only, so that strings and numbers keep their spelling and never grow.</summary>
    private static byte[] Compact(JsonElement value)
    {
        var json = JsonMarshal.GetRawUtf8Value(value);
        if (json.Length > SchemaLimits.MaxConvertedBytes)
        {
            throw Fault.TooLarge(SchemaLimits.MaxConvertedBytes).ToException();
        }

        byte[] compact = new byte[json.Length];
        int length = 0;
        bool quoted = false, escaped = false;
        foreach (byte next in json)
        {
            quoted ^= next == '"' && !escaped;
            escaped = next == '\\' && !escaped;
            if (quoted || next > ' ')
            {
                compact[length++] = next;
            }
        }

        Array.Resize(ref compact, length);
        return compact;
    }

    private static string Print(JsonElement schema, bool sorted)
    {
        using var output = new JsonOutput();
        output.Copy(schema, sorted);
        return output.ToText();
    }
}
