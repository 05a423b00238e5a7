using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Verifying;

/// <summary>An object that a partition's backup needs: one of the backup's own, or a tiered one.</summary>
internal sealed record NeededObject(PartitionId Partition, BackupObject? Stored, RemoteEntry? Entry)
{
    public string Key => Stored?.Key ?? RemoteKeys.Of(Partition, Entry!);

    /// <summary>Unique also within a pack.</summary>
    public string Name => Stored?.Name ?? Key;

    public int Length => Stored?.Length ?? Entry!.Length;

    /// <summary>Whether a failed read shows that its object is missing or corrupt, and not an outage.</summary>
    public static bool IsLoss(IOException failure) => failure is CorruptObjectException
        or BackupException { IsLoss: true } or StoreException { Status: StoreStatus.NotFound };

    public static NeededObject Read(BinaryReader reader)
    {
        PartitionId id = reader.ReadPartitionId();
        return RemoteEntry.ReadAll(reader) is [var entry]
            ? new(id, null, entry)
            : new(id, PointCodec.ReadObject(reader), null);
    }

    public void Write(BinaryWriter writer)
    {
        writer.WritePartitionId(Partition);
        RemoteEntry.WriteAll(writer, Entry is null ? [] : [Entry]);
        if (Stored is { } stored)
            PointCodec.Write(writer, stored);
    }

    /// <summary>Throws unless all its bytes are intact.</summary>
    public Task DownloadAsync(BackupArchive archive, CancellationToken cancellation) => Entry is null
        ? archive.ReadAsync(Stored!.Value, cancellation)
        : RemoteObjects.ReadAsync(archive.Store, Partition, Entry, cancellation);

    /// <summary>Downloads it. An outage throws.</summary>
    public async Task<bool> IsIntactAsync(BackupArchive archive, CancellationToken cancellation)
    {
        try
        {
            await DownloadAsync(archive, cancellation);
            return true;
        }
        catch (IOException failure) when (IsLoss(failure))
        {
            return false;
        }
    }

    /// <summary>Throws unless it exists with its size.</summary>
    public async Task<ObjectInfo> LookUpAsync(BackupArchive archive, CancellationToken cancellation)
    {
        ObjectInfo found = (await archive.Store.HeadAsync(Key, cancellation)).OrThrow();
        (long size, int wanted) = (found.Size, Stored?.StoredLength ?? Length);
        if (size != wanted)
            throw new BackupException($"{archive.NameOf(Key)} has {size} bytes instead of {wanted}.") { IsLoss = true };
        return found;
    }
}
