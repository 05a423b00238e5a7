using Broker.Model;

namespace Broker.Replication;

/// <summary>A group's share of <see cref="PeerMemory"/>, held for entries until they are written. OWNER only.</summary>
internal sealed class ReceivedBytes(PeerMemory memory)
{
    private readonly Queue<(LogIndex Last, int Bytes)> _held = new();

    public bool IsEmpty => _held.Count == 0;

    public void Hold(LogIndex last, int bytes) => _held.Enqueue((last, bytes));

    /// <summary>Releases the memory of the entries up to the index, which have been written.</summary>
    public void Written(LogIndex index)
    {
        while (_held.TryPeek(out (LogIndex Last, int Bytes) first) && first.Last <= index)
            memory.Give(_held.Dequeue().Bytes);
    }

    public void Truncated(LogIndex from)
    {
        for (int i = _held.Count; i > 0; i--)
        {
            (LogIndex Last, int Bytes) held = _held.Dequeue();
            if (held.Last >= from)
                memory.Give(held.Bytes);
            else
                _held.Enqueue(held);
        }
    }

    public void TrimExcess() => _held.TrimExcess();

    public void ReleaseAll() => Truncated(LogIndex.Zero);
}
