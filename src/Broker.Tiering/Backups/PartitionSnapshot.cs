using Broker.Server.Partitions.Remote;
using Broker.Storage;

namespace Broker.Tiering.Backups;

/// <summary>A partition's state in a backup point.</summary>
/// <param name="Base">Its <see cref="LogBase.NextOffset"/> is not valid; the first entry has that offset.</param>
/// <param name="Manifest">A copy of the one in the checkpoint, for verification.</param>
internal sealed record PartitionSnapshot(LogBase Base, RemoteManifest? Manifest)
{
    /// <summary>Null if the format is not supported.</summary>
    public static PartitionSnapshot? Decode(byte[] bytes)
    {
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return LogBase.TryRead(reader.ReadBlob(), out LogBase? found)
            ? new(found, reader.ReadBlob() is { Length: > 0 } manifest ? RemoteManifest.Read(manifest) : null)
            : null;
    }

    public byte[] Encode() => BinaryFields.Encode(writer =>
    {
        writer.WriteBlob(Base.ToBytes());
        writer.WriteBlob(Manifest?.ToBytes() ?? []);
    });
}
