namespace Broker.Client.Consuming;

/// <summary>
/// What a consumer's cursors report, so that neither the fetcher nor the reader visits the quiet ones. Guarded by the
/// consumer state's lock.
/// </summary>
internal sealed class CursorChanges
{
    // By the cursor's slot: whether it may have records or an error for the reader.
    private bool[] _isPending = [];

    /// <summary>Rises with every change that can affect which partitions are fetched.</summary>
    public long Version { get; private set; }

    public void Invalidate() => Version++;

    /// <summary>Numbers the cursors in the reader's order.</summary>
    public void Renumber(IReadOnlyList<PartitionCursor> cursors)
    {
        _isPending = new bool[cursors.Count];
        for (int i = 0; i < cursors.Count; i++)
        {
            cursors[i].Slot = i;
            Note(cursors[i]);
        }
    }

    public void Note(PartitionCursor cursor)
    {
        if (cursor.Slot is { } slot)
            _isPending[slot] = cursor.Buffered.Count > 0 || cursor.Error is not null || cursor.Undecodable is not null;
    }

    /// <summary>How many consecutive cursors have nothing for the reader, from a slot up to the last.</summary>
    public int CountIdle(int from) =>
        _isPending.AsSpan(from).IndexOf(true) is >= 0 and int idle ? idle : _isPending.Length - from;
}
