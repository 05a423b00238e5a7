using System.Buffers;
using System.Runtime.CompilerServices;
using Broker.Client.SchemaRegistry.Serialization;
using Broker.Schemas;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Broker.Client.SchemaRegistry.Protobuf;

/// <summary>Google.Protobuf's parser limits nesting to 100 levels, and checks lengths before it allocates.</summary>
internal sealed class ProtobufSerde<T>(
    ISchemaRegistryClient registry, SchemaSerdeOptions? options, MessageDescriptor[] types) : IAsyncSerde<T>
    where T : IMessage
{
    private readonly SchemaResolver<Parsed> _schemas = new(registry, options, SchemaType.Protobuf, Parse);
    private readonly ConditionalWeakTable<MessageDescriptor, Local> _local = [];

    public async ValueTask SerializeAsync(
        T value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
    {
        Local local = _local.GetValue(value.Descriptor, Describe);
        var target = await _schemas.ForWritingAsync(context, local.Schema, token).ConfigureAwait(false);
        byte[] indexes = target.Parsed is not { } latest
            ? local.Indexes
            : latest.Indexes.GetValueOrDefault(value.Descriptor.FullName) ?? throw new InvalidDataException(
                $"the subject's latest version, schema {target.Id}, has no message {value.Descriptor.FullName}");
        SchemaIdPrefix.Write(target.Id, output);
        output.Write(indexes);
        value.WriteTo(output);
    }

    public async ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token)
    {
        int id = SchemaIdPrefix.Read(data.Span, context);
        ReadOnlyMemory<byte> payload = data[SchemaIdPrefix.Size..];
        int start = MessageIndexes.SizeIn(payload.Span);
        Parsed writer = await _schemas.ForReadingAsync(id, token).ConfigureAwait(false);
        string name = writer.Schema.MessageNameOf(payload.Span)
            ?? throw new InvalidDataException($"schema {id} has no message at the record's indexes");
        return (T)TypeOf(name).Parser.ParseFrom(payload.Span[start..]);
    }

    private static Local Describe(MessageDescriptor message) =>
        new(Describe(message.File, message.FullName, []), MessageIndexes.Of(message.File.ToProto())[message.FullName]);

    private static LocalSchema Describe(FileDescriptor file, string? message, Dictionary<string, LocalSchema> known)
    {
        List<KeyValuePair<string, LocalSchema>> imports = [];
        foreach (FileDescriptor import in file.Dependencies.Where(each => !ProtobufSchema.IsBuiltInImport(each.Name)))
        {
            if (!known.TryGetValue(import.Name, out LocalSchema? schema))
                known[import.Name] = schema = Describe(import, null, known);
            imports.Add(new(import.Name, schema));
        }

        return new(new(SchemaType.Protobuf, file.SerializedData.ToBase64()), message, [.. imports]);
    }

    private static Parsed Parse(SchemaDefinition main, IReadOnlyDictionary<string, SchemaDefinition> others) =>
        new((ProtobufSchema)ParsedSchema.Parse(
            SchemaFormat.Protobuf, main.Text, [.. others.Select(each => new NamedSchema(each.Key, each.Value.Text))]));

    /// <summary>The bytes of one message often parse as another, so the name decides. Packages may differ.</summary>
    private MessageDescriptor TypeOf(string fullName)
    {
        MessageDescriptor? similar = null;
        foreach (MessageDescriptor type in types)
        {
            if (type.FullName == fullName)
                return type;
            if (fullName.AsSpan(fullName.LastIndexOf('.') + 1).SequenceEqual(type.Name))
                similar ??= type;
        }

        return similar ?? throw new InvalidDataException(
            $"the record is a {fullName}, but the serde reads {string.Join(", ", types.Select(t => t.FullName))}");
    }

    private sealed record Local(LocalSchema Schema, byte[] Indexes);

    private sealed class Parsed(ProtobufSchema schema)
    {
        public ProtobufSchema Schema => schema;

        public Dictionary<string, byte[]> Indexes => field ??= MessageIndexes.Of(
            FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(schema.ToBase64Descriptor())));
    }
}
