using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// A valid schema with its references resolved. It is immutable, and any number of threads may use it at once.
/// A payload is everything after the <see cref="WireFormat"/> header, so in Protobuf it starts with message indexes.
/// </summary>
internal abstract class ParsedSchema
{
    private protected ParsedSchema(SchemaFormat format, string canonical, string? name, long modelBytes)
    {
        // The canonical form is what gets stored, so it must parse again.
        SchemaSource.CheckSize(canonical, "The canonical form of the schema");
        Format = format;
        Canonical = canonical;
        Name = name;
        EstimatedBytes = 512 + (2L * canonical.Length) + (2L * (name?.Length ?? 0)) + modelBytes;
    }

    public SchemaFormat Format { get; }

    /// <summary>
    /// The schema without comments and with uniform layout; documentation, defaults and order are kept.
    /// For Protobuf it is always .proto text. Parsing it yields the same text again.
    /// </summary>
    public string Canonical { get; }

    /// <summary>The canonical form, sorted wherever order has no meaning.</summary>
    public abstract string Normalized { get; }

    /// <summary>The SHA-256 of the format and the canonical form, in hex. It does not cover references.</summary>
    public string Fingerprint =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Format.Name()}\n{Canonical}")));

    /// <summary>The full name of the Avro type or the first Protobuf message, or a JSON schema's title.</summary>
    public string? Name { get; }

    /// <summary>
    /// A fault that other registries accept, or null: an Avro default that does not fit its type and is ignored, or a
    /// Protobuf enum that starts with a negative value. Such a schema can be imported and used, but not registered.
    /// </summary>
    public string? Warning { get; internal init; }

    /// <summary>The fields of the outermost record or object, or of the top-level Protobuf messages.</summary>
    public abstract IEnumerable<string> FieldNames { get; }

    /// <summary>An estimate of the memory that this object retains, references included.</summary>
    public long EstimatedBytes { get; }

    /// <summary>Parses a schema. Nothing is ever loaded from a file or the network.</summary>
    /// <param name="format">The language of the schema and its references.</param>
    /// <param name="text">The schema. For Protobuf, .proto text or a FileDescriptorProto in base64.</param>
    /// <param name="references">Direct and indirect references, in any order. The first of each name is used.</param>
    /// <exception cref="SchemaException">The schema is invalid or exceeds a limit.</exception>
    public static ParsedSchema Parse(SchemaFormat format, string text, IReadOnlyList<NamedSchema>? references = null)
    {
        ArgumentNullException.ThrowIfNull(text);
        var (main, others) = SchemaSource.Of(text, references ?? []);
        return format switch
        {
            SchemaFormat.Avro => AvroSchema.Create(main, others),
            SchemaFormat.Protobuf => ProtobufSchema.Create(main, others),
            SchemaFormat.Json => JsonSchemaDocument.Create(main, others),
            _ => throw new ArgumentOutOfRangeException(nameof(format)),
        };
    }

    /// <summary>
    /// A hash that is equal for all spellings of a schema, such as a file and the text that a client prints for it.
    /// It covers the content of references. It parses the schema again, and may differ between releases.
    /// </summary>
    /// <exception cref="SchemaException">An option exceeds a limit.</exception>
    public UInt128 IdentityOf(SchemaMatch match)
    {
        using var digest = new Digest();
        digest.Add(Format.Name());
        Identify(digest, match);
        return digest.Value;
    }

    /// <summary>An Avro schema with the types of its references inlined. Other formats are unchanged.</summary>
    /// <exception cref="SchemaException">The result is nested too deeply.</exception>
    public virtual string Resolve() => Canonical;

    /// <summary>
    /// The reasons why this schema cannot read all data written with <paramref name="writer"/>; empty if it can.
    /// Backward compatibility has the new schema as the reader, and forward compatibility the old one.
    /// </summary>
    public IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer) => CheckCanRead(writer, isLenient: false);

    /// <inheritdoc cref="CheckCanRead(ParsedSchema)"/>
    /// <param name="writer">The schema of the data.</param>
    /// <param name="isLenient">Lets a JSON schema add and remove properties, like Confluent's LENIENT.</param>
    public IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer, bool isLenient)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var findings = new Findings { IsLenient = isLenient };
        if (writer.Format != Format)
        {
            findings.Add(
                FieldPath.Root,
                $"the reader's format is {Format.Name()} and the writer's is {writer.Format.Name()}. " +
                "Use a new subject for another format.");
            return findings.ToList();
        }

        try
        {
            Compare(writer, findings);
            return findings.ToList();
        }
        catch (PayloadException)
        {
            return
            [
                new Incompatibility(
                    "$",
                    "the schemas are too complex to compare within the limits on work and depth. " +
                    "Simplify them, or set the subject's compatibility to NONE."),
            ];
        }
    }

    /// <summary>The first error of a payload, or null if it is valid.</summary>
    public PayloadError? Validate(ReadOnlySpan<byte> payload)
    {
        var budget = new WorkBudget(payload.Length);
        return Validate(payload, ref budget);
    }

    /// <summary>The first error of a payload, or null. The records of a batch share one budget.</summary>
    public PayloadError? Validate(ReadOnlySpan<byte> payload, ref WorkBudget budget)
    {
        try
        {
            return Check(payload, ref budget)?.ToError();
        }
        catch (PayloadException exception)
        {
            return exception.Error;
        }
    }

    /// <summary>The payload as compact UTF-8 JSON.</summary>
    /// <exception cref="PayloadException">The payload is invalid, or its JSON exceeds the given size.</exception>
    public byte[] ToJson(ReadOnlySpan<byte> payload, int maxBytes = SchemaLimits.MaxConvertedBytes)
    {
        ThrowIfInvalid(payload);
        using var output = new JsonOutput(Math.Min(maxBytes, SchemaLimits.MaxConvertedBytes));
        WriteJson(payload, output);
        return output.ToArray();
    }

    /// <summary>The valid payload for a JSON value.</summary>
    /// <param name="utf8Json">What <see cref="ToJson"/> returns, or the format's standard JSON encoding.</param>
    /// <param name="messageName">The full or simple name of a Protobuf message; by default the first one.</param>
    /// <exception cref="PayloadException">The JSON does not match the schema or exceeds a limit.</exception>
    public byte[] FromJson(ReadOnlySpan<byte> utf8Json, string? messageName = null)
    {
        var json = utf8Json.StartsWith(Encoding.UTF8.Preamble) ? utf8Json[Encoding.UTF8.Preamble.Length..] : utf8Json;
        using var input = JsonInput.Parse(json, SchemaLimits.MaxJsonDepth);
        byte[] payload = Encode(input.Root, messageName, new WorkBudget(json.Length));
        ThrowIfInvalid(payload);
        return payload;
    }

    private protected abstract void Identify(Digest digest, SchemaMatch match);

    /// <summary>Compares with a writer of the same format. Throws a PayloadException at a limit.</summary>
    private protected abstract void Compare(ParsedSchema writer, Findings findings);

    private protected abstract Fault? Check(ReadOnlySpan<byte> payload, ref WorkBudget budget);

    /// <summary>Converts a payload that passed <see cref="Check"/>.</summary>
    private protected abstract void WriteJson(ReadOnlySpan<byte> payload, JsonOutput output);

    private protected abstract byte[] Encode(JsonElement value, string? messageName, WorkBudget budget);

    private void ThrowIfInvalid(ReadOnlySpan<byte> payload)
    {
        if (Validate(payload) is { } error)
        {
            throw new PayloadException(error);
        }
    }
}
