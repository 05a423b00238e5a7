using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The position and term that an entry gets if it is appended now.</summary>
/// <param name="Mark">The leader's flush position, which the entry's frame records.</param>
/// <param name="InSyncReplicas">The current ISR size, including the leader.</param>
internal readonly record struct AppendPoint(
    LogIndex Index, Term Term, Offset NextOffset, WriterMark Mark, int InSyncReplicas = 0)
{
    /// <summary>Builds an entry that takes no offsets. The caller releases its buffer.</summary>
    public LogEntry Seal(EntryKind kind, ReadOnlySpan<byte> payload)
    {
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + payload.Length);
        payload.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        var header = new EntryHeader
        {
            Index = Index,
            Term = Term,
            Kind = kind,
            Offset = NextOffset,
            MaxTimestamp = -1,
            Mark = Mark,
        };
        return EntryFrame.Seal(buffer, 0, payload.Length, header);
    }
}
