using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Testing.Time;

/// <summary>
/// Producers stamp records with the system clock. After time was skipped, those records would arrive with their delay
/// over and their time to live used up, so they are moved to the cluster's time.
/// </summary>
internal static class RecordTimestamps
{
    /// <summary>A timestamp further from the system clock was chosen by the application. Covers retries.</summary>
    private const long MaxAgeMs = 120_000;

    /// <summary>Changes a produce request in place. The broker reports whatever is malformed or corrupt.</summary>
    public static void Advance(Memory<byte> frame, TimeSpan skipped)
    {
        var request = new ProduceRequest();
        try
        {
            var reader = new ProtocolReader(frame);
            RequestHeader header = RequestHeader.Read(ref reader);
            if (!header.CanRead)
                return;
            request.Read(ref reader, header.ApiVersion);
        }
        catch (ProtocolException)
        {
            return;
        }

        foreach (var partition in request.TopicData.SelectMany(topic => topic.PartitionData))
            AdvanceBatch(MemoryMarshal.AsMemory(partition.Records.Memory).Span, (long)skipped.TotalMilliseconds);
    }

    private static void AdvanceBatch(Span<byte> batch, long skippedMs)
    {
        if (batch.Length < RecordBatchLayout.HeaderSize
            || batch[RecordBatchLayout.Magic] != RecordBatchLayout.CurrentMagic)
        {
            return;
        }

        RecordBatchHeader header = RecordBatchHeader.Read(batch);
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        // A timestamp that is nearer to the cluster's time came from the cluster's clock.
        if (header.BaseTimestamp >= now - MaxAgeMs && header.BaseTimestamp <= now + Math.Min(skippedMs / 2, MaxAgeMs)
            && header.Crc == Crc32C.Compute(batch[RecordBatchLayout.Attributes..]))
        {
            long first = header.BaseTimestamp + skippedMs;
            BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.BaseTimestamp..], first);
            RecordBatchStamp.StampMaxTimestamp(batch, Math.Max(first, header.MaxTimestamp + skippedMs));
        }
    }
}
