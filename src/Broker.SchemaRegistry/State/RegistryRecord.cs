using System.IO.Compression;
using System.Text;
using Broker.Model;
using Broker.Schemas;

namespace Broker.SchemaRegistry;

/// <summary>A keyed record of the registry's log. Immutable.</summary>
internal abstract record RegistryRecord
{
    /// <summary>The estimated memory of the record and its index entries.</summary>
    public abstract int Bytes { get; }

    protected static int BytesOf(string? text) => text is null ? 0 : 24 + (2 * text.Length);
}

/// <summary>The schema of an id. It exists as long as a version, even a soft-deleted one, uses it.</summary>
internal sealed record StoredSchema(int Id) : RegistryRecord
{
    private const int Quality = 5;
    private const int WindowBits = 20;

    public SchemaFormat Format { get; init; }

    /// <summary>Of the format, the text and the references.</summary>
    public UInt128 Hash { get; init; }

    /// <summary>Equal for schemas whose normalized forms are equal.</summary>
    public UInt128 NormalizedHash { get; init; }

    /// <summary>Of the text in UTF-8.</summary>
    public int Length { get; init; }

    /// <summary>The text in Brotli.</summary>
    public byte[] Compressed { get; init; } = [];

    public StoredReference[] References { get; init; } = [];

    public string? Metadata { get; init; }

    public override int Bytes => 240 + Compressed.Length + BytesOf(Metadata)
        + References.Sum(each => 150 + BytesOf(each.Name) + BytesOf(each.Subject));

    public StoredSchema WithText(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        byte[] compressed = new byte[BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
        return BrotliEncoder.TryCompress(bytes, compressed, out int length, Quality, WindowBits)
            ? this with { Length = bytes.Length, Compressed = compressed[..length] }
            : throw new InvalidOperationException("A schema could not be compressed.");
    }

    public string ReadText()
    {
        byte[] bytes = new byte[Length];
        return BrotliDecoder.TryDecompress(Compressed, bytes, out int length) && length == Length
            ? Encoding.UTF8.GetString(bytes)
            : throw new InvalidDataException($"The text of schema {Id} is corrupt.");
    }

    public SchemaInfo ToInfo() => new(
        Id, Format, ReadText(),
        [.. References.Select(each => new ReferenceInfo(each.Name, each.Subject, each.Version))], Metadata);
}

/// <param name="Id">The schema of that version, which cannot change while it is referenced.</param>
internal sealed record StoredReference(string Name, string Subject, int Version, int Id);

internal sealed record SubjectVersion(string Subject, int Version, int Id, bool IsDeleted) : RegistryRecord
{
    public override int Bytes => 140 + BytesOf(Subject);

    public bool Matches(Deleted deleted) => deleted == Deleted.Include || IsDeleted == (deleted == Deleted.Only);
}

/// <summary>The settings of a subject. Null values fall back to the global ones.</summary>
/// <param name="Subject">Empty for the global settings.</param>
internal sealed record SubjectConfig(string Subject) : RegistryRecord
{
    public CompatibilityLevel? Compatibility { get; init; }

    public bool? Normalize { get; init; }

    public bool? ValidateFields { get; init; }

    /// <summary>Whether the compatibility policy is LENIENT or STRICT.</summary>
    public bool? IsLenient { get; init; }

    public RegistryMode? Mode { get; init; }

    /// <summary>Whether it has a setting that record format 1 lacks.</summary>
    public bool HasPolicies => ValidateFields is not null || IsLenient is not null;

    /// <summary>Whether it has a setting other than the mode.</summary>
    public bool HasConfig => Compatibility is not null || Normalize is not null || HasPolicies;

    public override int Bytes => 110 + BytesOf(Subject);

    /// <summary>With the settings of <paramref name="other"/> where it has none of its own.</summary>
    public SubjectConfig Or(SubjectConfig other) => this with
    {
        Compatibility = Compatibility ?? other.Compatibility,
        Normalize = Normalize ?? other.Normalize,
        ValidateFields = ValidateFields ?? other.ValidateFields,
        IsLenient = IsLenient ?? other.IsLenient,
        Mode = Mode ?? other.Mode,
    };
}

/// <summary>An id whose schema was permanently deleted. Only that schema can be imported with it.</summary>
internal sealed record RetiredId(int Id, UInt128 Hash) : RegistryRecord
{
    public override int Bytes => 110;
}

/// <summary>The last record of every batch. It is never deleted.</summary>
/// <param name="LastId">No higher id was ever assigned, except by an import near the limit.</param>
/// <param name="ForgottenId">The highest retired id whose <see cref="RetiredId"/> was dropped.</param>
/// <param name="Count">The number of all other live keys, by which a reader detects a missed tombstone.</param>
/// <param name="Cluster">The cluster that wrote it.</param>
/// <param name="Time">Unix seconds.</param>
/// <param name="Token">Random, so that a writer recognizes its batch after a timeout.</param>
internal sealed record Head(int LastId, int ForgottenId, int Count, ClusterId Cluster, long Time, Guid Token)
    : RegistryRecord
{
    public static Head None { get; } = new(0, 0, 0, ClusterId.Empty, 0, Guid.Empty);

    public override int Bytes => 0;
}

/// <param name="Record">Of a removal, only the key counts.</param>
internal readonly record struct Change(RegistryRecord Record, bool IsRemoval = false);
