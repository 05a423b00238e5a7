using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Avro;
using Avro.IO;
using Broker.Client.SchemaRegistry.Serialization;

namespace Broker.Client.SchemaRegistry.Avro;

/// <param name="registry">The registry's client.</param>
/// <param name="options">How to find the id to write.</param>
/// <param name="schemaOf">The schema of a value to send.</param>
/// <param name="reader">What records are converted to; null for their writer's schema.</param>
/// <param name="model">The classes of values.</param>
internal sealed class AvroSerde<T>(
    ISchemaRegistryClient registry,
    SchemaSerdeOptions? options,
    Func<T, Schema> schemaOf,
    Schema? reader,
    AvroModel model) : IAsyncSerde<T>
{
    private static readonly JsonDocumentOptions SchemaText =
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true, MaxDepth = 256 };

    private readonly SchemaResolver<Parsed> _schemas = new(registry, options, SchemaType.Avro, Parse);
    private readonly ConditionalWeakTable<Schema, LocalSchema> _local = [];

    public async ValueTask SerializeAsync(
        T value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
    {
        Schema own = schemaOf(value);
        LocalSchema local = _local.GetValue(own, Describe);

        // Before the registry is called, so that an invalid value registers nothing.
        ReadOnlyMemory<byte> payload = Encode(value, own, model, context.IsKey);
        var target = await _schemas.ForWritingAsync(context, local, token).ConfigureAwait(false);
        if (target.Parsed is { } latest && !latest.IsSameAs(local))
        {
            object? converted = AvroReader.Read(payload.Span, own, latest.Schema, AvroModel.Generic);
            payload = Encode(converted, latest.Schema, AvroModel.Generic, context.IsKey);
        }

        SchemaIdPrefix.Write(target.Id, output);
        output.Write(payload.Span);
    }

    public async ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token)
    {
        int id = SchemaIdPrefix.Read(data.Span, context);
        Schema writer = (await _schemas.ForReadingAsync(id, token).ConfigureAwait(false)).Schema;
        return AvroReader.Read(data.Span[SchemaIdPrefix.Size..], writer, reader ?? writer, model) is T value
            ? value
            : throw new InvalidDataException($"the data of schema {id} is not a {typeof(T).Name}");
    }

    private static LocalSchema Describe(Schema schema) =>
        new(new(SchemaType.Avro, TextOf(schema)), (schema as NamedSchema)?.Fullname);

    // Apache.Avro prints a primitive as an object, and Confluent's serializers register its bare name.
    private static string TextOf(Schema schema) => schema is PrimitiveSchema ? $"\"{schema.Name}\"" : schema.ToString();

    private static ReadOnlyMemory<byte> Encode(object? value, Schema schema, AvroModel model, bool isKey)
    {
        // Confluent's serializers write a whole key or value of type bytes without its length.
        if (schema.Tag == Schema.Type.Bytes)
            return (byte[])value!;
        MemoryStream stream = new();
        model.WriterFor(schema, isKey).Write(schema, value, new BinaryEncoder(stream));
        return stream.GetBuffer().AsMemory(0, (int)stream.Length);
    }

    private static Parsed Parse(SchemaDefinition schema, IReadOnlyDictionary<string, SchemaDefinition> references)
    {
        SchemaNames names = new();
        HashSet<string> visited = [];
        return new(ParseAfterReferences(schema));

        Schema ParseAfterReferences(SchemaDefinition next)
        {
            foreach (SchemaReference reference in next.References.Where(each => visited.Add(each.Name)))
                ParseAfterReferences(references[reference.Name]);
            if (names.Names.Count > 0)
            {
                using JsonDocument json = JsonDocument.Parse(next.Text, SchemaText);
                ForgetRedefined(names, json.RootElement, null);
            }

            return Schema.Parse(next.Text.Trim(), names);
        }
    }

    // The registry lets references repeat a type that they share, and Apache.Avro refuses a second definition.
    private static void ForgetRedefined(SchemaNames names, JsonElement json, string? space)
    {
        if (json.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement item in json.EnumerateArray())
                ForgetRedefined(names, item, space);
        }
        else if (json.ValueKind == JsonValueKind.Object)
        {
            if (Text("type") is "record" or "error" or "enum" or "fixed")
            {
                SchemaName name = new(Text("name"), Text("namespace"), space, null);
                names.Names.Remove(name);
                space = name.Namespace;
            }

            foreach (JsonProperty part in json.EnumerateObject())
            {
                if (part.Name is "type" or "fields" or "items" or "values")
                    ForgetRedefined(names, part.Value, space);
            }
        }

        string? Text(string key) => json.TryGetProperty(key, out JsonElement value)
            && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
    }

    private sealed class Parsed(Schema schema)
    {
        private string? _text;
        private LocalSchema? _same;

        public Schema Schema => schema;

        public bool IsSameAs(LocalSchema local)
        {
            if (!ReferenceEquals(local, _same) && local.Definition.Text != (_text ??= TextOf(schema)))
                return false;
            _same = local;
            return true;
        }
    }
}
