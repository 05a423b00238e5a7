using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Broker.Schemas;

/// <summary>One .proto file while a schema is being parsed.</summary>
internal sealed class ProtoFile(SchemaSource source, FileDescriptorProto descriptor)
{
    /// <summary>Fields of a descriptor; a message counts as five. The library allocates for each of them.</summary>
    private const int MaxDescriptorSteps = 300_000;

    public SchemaSource Source => source;

    public FileDescriptorProto Descriptor { get; } = descriptor;

    /// <summary>Where each declaration starts in the text. A binary descriptor has no positions.</summary>
    public Dictionary<object, int> Offsets { get; } = new(ReferenceEqualityComparer.Instance);

    /// <inheritdoc cref="ParsedSchema.Warning"/>
    public string? Warning { get; set; }

    public bool IsBinary { get; private init; }

    /// <summary>Whether it is one of the built-in google/protobuf files.</summary>
    public bool IsWellKnown { get; init; }

    public bool IsProto3 => Descriptor.Syntax == "proto3";

    public bool IsEditions => Descriptor.Syntax == "editions";

    public bool IsProto2 => Descriptor.Syntax is "" or "proto2";

    /// <summary>Its direct imports, except those of <c>import option</c>.</summary>
    public List<ProtoFile> Imports { get; } = [];

    /// <summary>This file, its imports, and what those import publicly.</summary>
    public HashSet<ProtoFile> Visible { get; } = [];

    /// <summary>What a file sees by importing this one.</summary>
    public HashSet<ProtoFile> Exported { get; } = [];

    public List<ProtoMessage> Messages { get; } = [];

    /// <summary>Reads .proto text, or a descriptor in base64. Text always has a character that base64 lacks.</summary>
    public static ProtoFile Read(SchemaSource source, Definitions definitions)
    {
        byte[] bytes = new byte[source.Text.Length];
        if (source.Text.AsSpan().TrimStart() is ['/', ..] ||
            !Convert.TryFromBase64String(source.Text, bytes, out int length))
        {
            return ProtoParser.Parse(source, definitions);
        }

        var budget = WorkBudget.OfSteps(MaxDescriptorSteps);
        var type = ProtoBuiltIns.Descriptor("FileDescriptorProto");
        string? cause = ProtoValidator.Check(type, bytes.AsSpan(0, length), ref budget)?.ToError().ToString();
        try
        {
            if (cause is null)
            {
                var parsed = FileDescriptorProto.Parser.ParseFrom(bytes, 0, length);
                return new ProtoFile(source, parsed) { IsBinary = true };
            }
        }
        catch (InvalidProtocolBufferException exception)
        {
            cause = exception.Message;
        }

        throw source.Error(
            -1,
            "the schema is neither .proto text nor a FileDescriptorProto in base64 within the limits. " +
            $"Send one of those. As a descriptor: {cause}");
    }

    public SchemaException Error(object declaration, string message) =>
        source.Error(Offsets.GetValueOrDefault(declaration, -1), message);
}
