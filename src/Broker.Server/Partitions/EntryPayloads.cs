using Broker.Protocol.Records;
using Broker.Server.Partitions.Remote;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>Validates what <see cref="Partition"/> parses when it appends an entry from its leader.</summary>
internal static class EntryPayloads
{
    public static bool IsValid(LogEntry entry)
    {
        try
        {
            return entry.Kind switch
            {
                EntryKind.Data => IsValidBatch(entry),
                EntryKind.WriteFence => entry.Payload.Length >= sizeof(long),
                EntryKind.RemoteManifest => RemoteManifest.Read(entry.Payload.Span) is not null,
                _ => true,
            };
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }

    // The frame's checksum covers the records. A marker that cannot be parsed throws.
    private static bool IsValidBatch(in LogEntry entry)
    {
        RecordBatchHeader batch = RecordBatchHeader.Read(entry.Payload.Span);
        if (batch is { IsIdempotent: true, Attributes.IsControl: true })
            _ = TransactionMarker.Read(entry.Payload);
        return batch.SizeInBytes == entry.Payload.Length
            && batch.BaseOffset == entry.Offset && batch.NextOffset == entry.NextOffset;
    }
}
