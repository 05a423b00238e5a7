using Broker.Model.Acls;
using Broker.Model.Quotas;
using MessagePack;
using MessagePack.Formatters;

namespace Broker.Metadata;

/// <summary>The stored form of ACLs and quotas, whose types live in a project without MessagePack.</summary>
internal sealed class AccessFormatter : IMessagePackFormatter<AclBinding>, IMessagePackFormatter<ClientQuota>
{
    private const int AclFields = 7;
    private const int QuotaFields = 5;

    public void Serialize(ref MessagePackWriter writer, AclBinding value, MessagePackSerializerOptions options)
    {
        writer.WriteArrayHeader(AclFields);
        writer.Write(value.Principal);
        writer.Write((int)value.Operation);
        writer.Write((int)value.ResourceType);
        writer.Write(value.ResourceName);
        writer.Write((int)value.PatternType);
        writer.Write(value.Host);
        writer.Write((int)value.Permission);
    }

    public void Serialize(ref MessagePackWriter writer, ClientQuota value, MessagePackSerializerOptions options)
    {
        writer.WriteArrayHeader(QuotaFields);
        writer.Write(value.Entity.User);
        writer.Write(value.Entity.ClientId);
        writer.Write(value.Entity.Ip);
        writer.Write(value.Key);
        writer.Write(value.Value);
    }

    AclBinding IMessagePackFormatter<AclBinding>.Deserialize(
        ref MessagePackReader reader, MessagePackSerializerOptions options)
    {
        Expect(ref reader, AclFields);
        return new AclBinding(
            Text(ref reader), (AclOperation)reader.ReadInt32(), (AclResourceType)reader.ReadInt32(), Text(ref reader))
        {
            PatternType = (AclPatternType)reader.ReadInt32(),
            Host = Text(ref reader),
            Permission = (AclPermission)reader.ReadInt32(),
        };
    }

    ClientQuota IMessagePackFormatter<ClientQuota>.Deserialize(
        ref MessagePackReader reader, MessagePackSerializerOptions options)
    {
        Expect(ref reader, QuotaFields);
        var entity = new QuotaEntity(reader.ReadString(), reader.ReadString(), reader.ReadString());
        return new ClientQuota(entity, Text(ref reader), reader.ReadDouble());
    }

    private static string Text(ref MessagePackReader reader) =>
        reader.ReadString() ?? throw new MessagePackSerializationException("A required string is null.");

    private static void Expect(ref MessagePackReader reader, int fields)
    {
        if (reader.ReadArrayHeader() != fields)
            throw new MessagePackSerializationException($"Expected {fields} fields.");
    }
}
