using Broker.Model;
using Broker.Protocol;
using Broker.Schemas;

namespace Broker.SchemaRegistry.State;

/// <summary>
/// The log's records, in the primitive types of the Kafka protocol. A key starts with its kind, and a value with the
/// format version. Their batch has the checksum. A change needs a new feature level.
/// </summary>
internal static class RegistryCodec
{
    private const sbyte FormatVersion = 1;
    private const sbyte Unset = -1;

    /// <summary>Only for a config that needs its two further settings.</summary>
    private const sbyte PolicyFormatVersion = 2;

    private static readonly SchemaFormat[] Formats = [SchemaFormat.Avro, SchemaFormat.Protobuf, SchemaFormat.Json];

    private enum Kind : sbyte
    {
        Head = 1,
        Schema = 2,
        Version = 3,
        Config = 4,
        Retired = 5,
    }

    public static (byte[] Key, byte[]? Value) Encode(Change change)
    {
        using ProtocolWriter key = new(), value = new();
        value.WriteInt8(change.Record is SubjectConfig { HasPolicies: true } ? PolicyFormatVersion : FormatVersion);
        switch (change.Record)
        {
            case Head head:
                key.WriteInt8((sbyte)Kind.Head);
                value.WriteInt32(head.LastId);
                value.WriteInt32(head.ForgottenId);
                value.WriteInt32(head.Count);
                value.WriteUuid(head.Cluster.Value);
                value.WriteInt64(head.Time);
                value.WriteUuid(head.Token);
                break;
            case StoredSchema schema:
                key.WriteInt8((sbyte)Kind.Schema);
                key.WriteInt32(schema.Id);
                if (!change.IsRemoval)
                    WriteSchema(value, schema);
                break;
            case SubjectVersion version:
                key.WriteInt8((sbyte)Kind.Version);
                key.WriteString(version.Subject, flexible: true);
                key.WriteInt32(version.Version);
                value.WriteInt32(version.Id);
                value.WriteBoolean(version.IsDeleted);
                break;
            case SubjectConfig config:
                key.WriteInt8((sbyte)Kind.Config);
                key.WriteString(config.Subject, flexible: true);
                value.WriteInt8((sbyte?)config.Compatibility ?? Unset);
                WriteFlag(value, config.Normalize);
                value.WriteInt8((sbyte?)config.Mode ?? Unset);
                if (config.HasPolicies)
                {
                    WriteFlag(value, config.ValidateFields);
                    WriteFlag(value, config.IsLenient);
                }

                break;
            case RetiredId retired:
                key.WriteInt8((sbyte)Kind.Retired);
                key.WriteInt32(retired.Id);
                WriteHash(value, retired.Hash);
                break;
        }

        return (key.ToArray(), change.IsRemoval ? null : value.ToArray());
    }

    /// <exception cref="ProtocolException">The record is malformed or of a newer format.</exception>
    public static Change Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        RegistryRecord keyed = ReadKey(key);
        if (value is not { } bytes)
            return new(keyed, IsRemoval: true);

        var reader = new ProtocolReader(bytes);
        sbyte format = reader.ReadInt8();
        bool hasPolicies = format == PolicyFormatVersion && keyed is SubjectConfig;
        if (format != FormatVersion && !hasPolicies)
            throw new ProtocolException($"record format {format} is unknown");
        RegistryRecord record = keyed switch
        {
            StoredSchema schema => ReadSchema(ref reader, schema),
            SubjectVersion version => version with { Id = reader.ReadInt32(), IsDeleted = reader.ReadBoolean() },
            SubjectConfig config => config with
            {
                Compatibility = (CompatibilityLevel?)ReadOptional(ref reader),
                Normalize = ReadFlag(ref reader),
                Mode = (RegistryMode?)ReadOptional(ref reader),
                ValidateFields = hasPolicies ? ReadFlag(ref reader) : null,
                IsLenient = hasPolicies ? ReadFlag(ref reader) : null,
            },
            RetiredId retired => retired with { Hash = ReadHash(ref reader) },
            _ => new Head(
                reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32(), new ClusterId(reader.ReadUuid()),
                reader.ReadInt64(), reader.ReadUuid()),
        };
        reader.ExpectEnd();
        return new(record);
    }

    private static RegistryRecord ReadKey(ReadOnlyMemory<byte> key)
    {
        var reader = new ProtocolReader(key);
        return (Kind)reader.ReadInt8() switch
        {
            Kind.Head => Head.None,
            Kind.Schema => new StoredSchema(reader.ReadInt32()),
            Kind.Version => new SubjectVersion(reader.ReadString(flexible: true), reader.ReadInt32(), 0, false),
            Kind.Config => new SubjectConfig(reader.ReadString(flexible: true)),
            Kind.Retired => new RetiredId(reader.ReadInt32(), 0),
            var kind => throw new ProtocolException($"record kind {kind} is unknown"),
        };
    }

    private static void WriteSchema(ProtocolWriter writer, StoredSchema schema)
    {
        writer.WriteInt8((sbyte)Array.IndexOf(Formats, schema.Format));
        WriteHash(writer, schema.Hash);
        WriteHash(writer, schema.NormalizedHash);
        writer.WriteInt32(schema.Length);
        writer.WriteBytes(schema.Compressed, flexible: true);
        writer.WriteNullableString(schema.Metadata, flexible: true);
        writer.WriteUInt16((ushort)schema.References.Length);
        foreach (StoredReference reference in schema.References)
        {
            writer.WriteString(reference.Name, flexible: true);
            writer.WriteString(reference.Subject, flexible: true);
            writer.WriteInt32(reference.Version);
            writer.WriteInt32(reference.Id);
        }
    }

    private static StoredSchema ReadSchema(ref ProtocolReader reader, StoredSchema keyed) => keyed with
    {
        Format = reader.ReadInt8() is var format && format >= 0 && format < Formats.Length
            ? Formats[format]
            : throw new ProtocolException($"schema format {format} is unknown"),
        Hash = ReadHash(ref reader),
        NormalizedHash = ReadHash(ref reader),
        Length = reader.ReadInt32(),
        Compressed = reader.ReadBytes(flexible: true).ToArray(),
        Metadata = reader.ReadNullableString(flexible: true),
        References = ReadReferences(ref reader),
    };

    private static StoredReference[] ReadReferences(ref ProtocolReader reader)
    {
        int count = reader.ReadUInt16();
        StoredReference[] references = count == 0 ? [] : new StoredReference[count];
        for (int i = 0; i < count; i++)
        {
            references[i] = new StoredReference(
                reader.ReadString(flexible: true), reader.ReadString(flexible: true), reader.ReadInt32(),
                reader.ReadInt32());
        }

        return references;
    }

    private static sbyte? ReadOptional(ref ProtocolReader reader) =>
        reader.ReadInt8() is var value and not Unset ? value : null;

    private static void WriteFlag(ProtocolWriter writer, bool? flag) =>
        writer.WriteInt8(flag is { } set ? (sbyte)(set ? 1 : 0) : Unset);

    private static bool? ReadFlag(ref ProtocolReader reader) => ReadOptional(ref reader) is { } set ? set != 0 : null;

    private static void WriteHash(ProtocolWriter writer, UInt128 hash)
    {
        writer.WriteInt64((long)(ulong)(hash >> 64));
        writer.WriteInt64((long)(ulong)hash);
    }

    private static UInt128 ReadHash(ref ProtocolReader reader) =>
        new((ulong)reader.ReadInt64(), (ulong)reader.ReadInt64());
}
