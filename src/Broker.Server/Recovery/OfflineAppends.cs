using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Storage;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Recovery;

/// <summary>
/// Appends the entries that a recovery or restore makes up to a log whose replica does not run. The same calls give
/// the same bytes on every broker.
/// </summary>
internal static class OfflineAppends
{
    public static void AppendControl(this PartitionLog log, Term term, EntryKind kind, ReadOnlySpan<byte> payload)
    {
        LogEntry entry = new AppendPoint(log.LastIndex + 1, term, log.NextOffset, Mark: default).Seal(kind, payload);
        log.Append(entry);
        entry.Buffer.Release();
    }

    public static void AppendVoters(this PartitionLog log, Term term, ImmutableArray<BrokerId> voters)
    {
        Members members = Members.Of(VoterSet.Of(voters.AsSpan()));
        byte[] payload = new byte[ConfigurationCodec.SizeOf(members)];
        ConfigurationCodec.Encode(members, payload);
        log.AppendControl(term, EntryKind.Configuration, payload);
    }

    public static void AppendBatch(this PartitionLog log, Term term, ReadOnlySpan<byte> batch)
    {
        SharedBuffer buffer = Frame(batch);
        var point = new AppendPoint(log.LastIndex + 1, term, log.NextOffset, Mark: default);
        log.Append(ProduceProposal.Seal(buffer, 0, batch.Length, RecordBatchHeader.Read(batch), point));
        buffer.Release();
    }

    /// <summary>Skips to an offset with empty batches.</summary>
    /// <param name="timestamp">Without one, no lookup by time finds them.</param>
    public static void AppendGap(this PartitionLog log, Term term, Offset next, long timestamp = -1)
    {
        while (log.NextOffset < next)
            log.AppendBatch(term, EmptyBatch.Create(next - log.NextOffset, timestamp));
    }

    public static void WriteAll(this PartitionLog log)
    {
        while (log.HasPending)
        {
            if (log.WritePending() is { Status: not WriteStatus.Ok } failed)
            {
                ExceptionDispatchInfo.Throw(
                    failed.Error ?? new StorageException($"Cannot write the log of {log.Group}: {failed.Status}"));
            }
        }
    }

    /// <summary>A pooled buffer with space for a header before the payload.</summary>
    public static SharedBuffer Frame(ReadOnlySpan<byte> payload)
    {
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + payload.Length);
        payload.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        return buffer;
    }
}
