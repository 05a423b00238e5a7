using System.Text.Json;
using Google.Protobuf;

namespace Broker.Schemas;

/// <summary>A Protobuf file. A payload starts with the indexes that select one of its messages.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    private readonly List<ProtoMessage> _messages;
    private readonly List<SchemaSource> _references;
    private readonly string _package;

    private ProtobufSchema(ProtoFile file, List<SchemaSource> references, string canonical, long modelBytes)
        : base(SchemaFormat.Protobuf, canonical, file.Messages.FirstOrDefault()?.FullName, modelBytes) =>
        (_messages, _references, _package) = (file.Messages, references, file.Descriptor.Package);

    public override string Normalized
    {
        get
        {
            var linker = new ProtoLinker(_references);
            var file = linker.Link(new SchemaSource(null, Canonical));
            return new ProtoPrinter(file, linker.Symbols, sorted: true).Print();
        }
    }

    /// <summary>The full names of the file's messages, nested ones included.</summary>
    public IReadOnlyList<string> MessageNames => [.. Messages.Select(message => message.FullName)];

    public override IEnumerable<string> FieldNames =>
        _messages.SelectMany(message => message.Fields).Select(each => each.Name);

    /// <summary>Whether it was given as a descriptor, as generated code has it, and not as text.</summary>
    public bool IsFromDescriptor { get; private set; }

    private IEnumerable<ProtoMessage> Messages => Walk().Select(each => each.Message);

    /// <summary>Whether a file can be imported without a reference, in other registries too.</summary>
    public static bool IsBuiltInImport(string path) =>
        ProtoBuiltIns.Paths.Contains(path) && !ProtoBuiltIns.IsNewer(path);

    /// <summary>The FileDescriptorProto in base64. Custom options are in its uninterpreted options.</summary>
    public string ToBase64Descriptor(string fileName = "default")
    {
        var descriptor = new ProtoLinker(_references).Link(new SchemaSource(null, Canonical)).Descriptor;
        descriptor.Name = fileName;
        if (descriptor.Syntax == "proto2")
        {
            descriptor.ClearSyntax();
        }

        return Convert.ToBase64String(descriptor.ToByteArray());
    }

    /// <summary>The text without extensions, their ranges, and custom options other than Confluent's.</summary>
    public string ToTextWithoutExtensions()
    {
        var linker = new ProtoLinker(_references);
        var file = linker.Link(new SchemaSource(null, Canonical));
        return new ProtoPrinter(file, linker.Symbols, sorted: false, withExtensions: false).Print();
    }

    /// <summary>The full name of the message that a payload's indexes select, or null if they select none.</summary>
    public string? MessageNameOf(ReadOnlySpan<byte> payload)
    {
        var (plain, counted) = (Peek(payload, countMapEntries: false), Peek(payload, countMapEntries: true));
        if (plain != counted)
        {
            var budget = new WorkBudget(payload.Length);
            Check(ref payload, ref budget, out plain);
        }

        return plain?.FullName;

        ProtoMessage? Peek(ReadOnlySpan<byte> indexes, bool countMapEntries) => Select(ref indexes, countMapEntries);
    }

    internal static ProtobufSchema Create(SchemaSource main, List<SchemaSource> references)
    {
        var linker = new ProtoLinker(references);
        var file = linker.Link(main);
        string canonical = new ProtoPrinter(file, linker.Symbols, sorted: false).Print();
        if (!file.IsBinary)
        {
            long bytes = linker.Definitions.Bytes + SchemaSource.BytesOf(references);
            return new ProtobufSchema(file, references, canonical, bytes) { Warning = file.Warning };
        }

        // The text is what gets stored, so the schema is built from it and not from the descriptor.
        try
        {
            var schema = Create(new SchemaSource(null, canonical), references);
            schema.IsFromDescriptor = true;
            return schema;
        }
        catch (SchemaException exception)
        {
            throw new SchemaException($"The descriptor has no valid .proto text: {exception.Message}");
        }
    }

    private protected override void Identify(Digest digest, SchemaMatch match)
    {
        var linker = new ProtoLinker(_references);
        new ProtoIdentity(linker.Link(new SchemaSource(null, Canonical)), linker.Symbols, digest, match).Add();
    }

    private protected override void Compare(ParsedSchema writer, Findings findings)
    {
        var written = (ProtobufSchema)writer;
        new ProtoCompatibility(findings).Compare(Messages, written.Messages);
        if (findings.Count == 0 && written._package != _package)
        {
            findings.Add(FieldPath.Root, "the reader has another package than the writer. Keep the package.");
        }
    }

    private protected override Fault? Check(ReadOnlySpan<byte> payload, ref WorkBudget budget) =>
        Check(ref payload, ref budget, out _);

    private protected override void WriteJson(ReadOnlySpan<byte> payload, JsonOutput output)
    {
        var budget = new WorkBudget(payload.Length);
        Check(ref payload, ref budget, out var message);
        new ProtoToJson(output).WriteMessage(message!, [new ProtoValue(0, ProtoWire.Bytes, 0, payload.ToArray())]);
    }

    private protected override byte[] Encode(JsonElement value, string? messageName, WorkBudget budget)
    {
        string? name = messageName?.TrimStart('.') ?? Name;
        var found = Walk().Where(each => each.Message.FullName == name).Take(1).ToList() is [_] exact
            ? exact
            : [.. Walk().Where(each => each.Message.FullName.EndsWith($".{name}", StringComparison.Ordinal)).Take(2)];
        if (found is not [var (message, indexes)])
        {
            string reason = _messages.Count == 0
                ? "the schema has no message. Use one that has."
                : $"'{Excerpt.Of(name)}' does not name one message. Use one of {Excerpt.List(MessageNames)}.";
            throw new Fault(reason).ToException();
        }

        // The first message, which is the usual one, is written as an empty list.
        var output = new ByteWriter();
        foreach (int number in indexes is [0] ? indexes : [indexes.Length, .. indexes])
        {
            output.WriteZigZag(number);
        }

        return new ProtoFromJson(output).Message(message, value) is { } fault
            ? throw fault.ToException()
            : output.Written.ToArray();
    }

    /// <summary>
    /// Reads the indexes and validates the rest. Clients that count nested messages in a descriptor include the entry
    /// types of maps, and those that count in the text do not. The second reading applies if the first fails.
    /// </summary>
    private Fault? Check(scoped ref ReadOnlySpan<byte> payload, scoped ref WorkBudget budget, out ProtoMessage? message)
    {
        var body = payload;
        message = Select(ref body, countMapEntries: false);
        var fault = message is null
            ? new Fault("the message indexes after the schema id select no message. Write a zero byte for the first.")
            : ProtoValidator.Check(message, body, ref budget);
        if (fault is not null && Select(ref payload, countMapEntries: true) is { } other && other != message)
        {
            var otherFault = ProtoValidator.Check(other, payload, ref budget);
            if (otherFault is null || message is null)
            {
                message = other;
                return otherFault;
            }
        }

        payload = body;
        return fault;
    }

    private ProtoMessage? Select(scoped ref ReadOnlySpan<byte> payload, bool countMapEntries)
    {
        var reader = new ByteReader(payload);
        if (!reader.TryZigZag(out long count) || count < 0)
        {
            return null;
        }

        ProtoMessage? message = null;
        for (long level = 0; level < Math.Max(count, 1); level++)
        {
            long index = 0;
            var messages = message is null ? _messages : countMapEntries ? message.Nested : message.Declared;
            message = (count == 0 || reader.TryZigZag(out index)) && (ulong)index < (ulong)messages.Count
                ? messages[(int)index]
                : null;
            if (message is null or { IsMapEntry: true })
            {
                return null;
            }
        }

        payload = payload[reader.Position..];
        return message;
    }

    /// <summary>The messages that a payload can select, outer ones first.</summary>
    private IEnumerable<(ProtoMessage Message, int[] Indexes)> Walk()
    {
        var pending = new Queue<(List<ProtoMessage> Messages, int[] Indexes)>([(_messages, [])]);
        while (pending.TryDequeue(out var next))
        {
            foreach (var (index, message) in next.Messages.Index().Where(each => !each.Item.IsMapEntry))
            {
                int[] indexes = [.. next.Indexes, index];
                pending.Enqueue((message.Declared, indexes));
                yield return (message, indexes);
            }
        }
    }
}
