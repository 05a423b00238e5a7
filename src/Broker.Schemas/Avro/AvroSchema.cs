using System.Text.Json;

namespace Broker.Schemas;

/// <summary>If the whole schema is "bytes", Confluent's serializers write the bytes without a length.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly AvroType _root;
    private readonly List<SchemaSource> _references;

    private AvroSchema(AvroType root, List<SchemaSource> references, string canonical, long modelBytes)
        : base(SchemaFormat.Avro, canonical, root.IsNamed ? root.FullName : null, modelBytes) =>
        (_root, _references) = (root, references);

    public override string Normalized
    {
        get
        {
            using var json = new SchemaJson(new SchemaSource(null, Canonical));
            return AvroPrinter.Print(json.Root, sorted: true);
        }
    }

    public override IEnumerable<string> FieldNames => _root.Fields.Select(each => each.Name);

    public static AvroSchema Create(SchemaSource main, List<SchemaSource> references)
    {
        using var parser = new AvroParser();
        var (root, json) = parser.Parse(main, references);
        long bytes = parser.Definitions.Bytes + SchemaSource.BytesOf(references);
        return new AvroSchema(root, references, AvroPrinter.Print(json, sorted: false), bytes)
        {
            Warning = parser.Warning,
        };
    }

    public override string Resolve()
    {
        using var parser = new AvroParser();
        var (_, json) = parser.Parse(new SchemaSource(null, Canonical), _references);
        return AvroPrinter.Print(json, sorted: false, parser.Declarations);
    }

    private protected override void Identify(Digest digest, SchemaMatch match)
    {
        using var parser = new AvroParser();
        var (_, json) = parser.Parse(new SchemaSource(null, Canonical), _references);
        new AvroIdentity(parser.Declarations, digest, match).Add(json);
    }

    private protected override void Compare(ParsedSchema writer, Findings findings)
    {
        var written = ((AvroSchema)writer)._root;
        new AvroCompatibility(findings).Compare(_root, written);
        if (findings.Count == 0 && (_root.Kind == AvroKind.Bytes) != (written.Kind == AvroKind.Bytes))
        {
            findings.Add(FieldPath.Root, "a schema of only \"bytes\" has an encoding of its own. Use a new subject.");
        }
    }

    private protected override Fault? Check(ReadOnlySpan<byte> payload, ref WorkBudget budget) =>
        _root.Kind == AvroKind.Bytes ? null : AvroValidator.Check(_root, payload, ref budget);

    private protected override void WriteJson(ReadOnlySpan<byte> payload, JsonOutput output)
    {
        if (_root.Kind == AvroKind.Bytes)
        {
            AvroToJson.WriteBytes(_root, payload, output);
            return;
        }

        var reader = new ByteReader(payload);
        AvroToJson.Write(_root, ref reader, output);
    }

    private protected override byte[] Encode(JsonElement value, string? messageName, WorkBudget budget)
    {
        byte[] encoded = new AvroFromJson(budget).Encode(_root, value, isDefault: false);
        var reader = new ByteReader(encoded);
        return _root.Kind == AvroKind.Bytes ? reader.Take(reader.ZigZag()).ToArray() : encoded;
    }
}
