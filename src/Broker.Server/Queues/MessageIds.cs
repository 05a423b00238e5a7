using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>The ids by which a queue recognizes repeated messages. Thread-safe.</summary>
internal static class MessageIds
{
    /// <summary>A full queue refuses a batch that is larger when decompressed, without looking for repeats.</summary>
    private const int MaxBatchBytes = 2 << 20;

    /// <summary>
    /// A hash of the record's message id and, for a delayed message, of its exchange, delay and body. Null if it has no
    /// id, or if it returns on purpose: as a dead letter, or from a redrive.
    /// </summary>
    public static (UInt128 Id, DelayStamp? Delay)? Of(in RecordView record)
    {
        scoped ReadOnlySpan<byte> id = default, delay = default;
        (bool isDelayed, DelayStamp? stamp) = (false, null);
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, QueueHeaders.MessageId))
                id = header.Value;
            else if (Ascii.Equals(header.Key, DelayStamp.Header))
                stamp = DelayStamp.Parse(header.Value);
            else if (header.Key.SequenceEqual("x-death"u8) || header.Key.StartsWith("broker-dlq-"u8)
                || Ascii.Equals(header.Key, QueueHeaders.Redriven))
                return null;
            if (!header.Key.SequenceEqual("x-delay"u8))
                continue;
            isDelayed = true;
            delay = header.Value;
        }

        if (id.IsEmpty || isDelayed != stamp is not null)
            return null;
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(id, hash);
        if (stamp is { Source: var source })
            SHA256.HashData([.. hash, .. source.ToByteArray(), .. SHA256.HashData(record.Value), .. delay], hash);
        return (BinaryPrimitives.ReadUInt128LittleEndian(hash), stamp);
    }

    /// <summary>One for each record of the batches; 0 for one that is never dropped on arrival.</summary>
    public static UInt128[] In(ReadOnlyMemory<byte> batches)
    {
        List<UInt128> ids = [];
        using var reader = new RecordBatchReader(MaxBatchBytes);
        try
        {
            foreach (ReadOnlyMemory<byte> batch in StoredBatches.In(batches))
            {
                for (reader.Open(batch); reader.TryRead(out RecordView record);)
                    ids.Add(Of(record) is (var id, null) ? id : 0);
            }
        }
        catch (ProtocolException)
        {
            ids.Add(0);
        }

        return [.. ids];
    }

    /// <summary>
    /// Returns, for each id, whether the queue has stored it within its window. It first drops the repeats that the log
    /// has so far, so that they no longer count against a limit.
    /// </summary>
    public static async ValueTask<bool[]> FindAsync(SharePartition share, UInt128[] ids)
    {
        if (share.Config.Deduplicates && share.ProvideState())
            await share.Indexer.CatchUpAsync(null);
        bool[] found = new bool[ids.Length];
        share.Update(machine => found = machine.FindIds(ids) ?? found);
        return found;
    }
}
