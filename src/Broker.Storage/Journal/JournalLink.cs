namespace Broker.Storage;

/// <summary>One log's use of its disk loop's journal. DISK only.</summary>
internal sealed class JournalLink
{
    private long _generation;

    /// <summary>Null if the log flushes its own segment.</summary>
    public JournalWriter? Writer { get; set; }

    /// <summary>Whether every unflushed byte of the active segment is in the journal or in its next block.</summary>
    public bool CoversSegment { get; set; }

    /// <summary>Stays set if the last call of the journal threw.</summary>
    public bool IsInCall { get; private set; }

    /// <summary>Offers an append to the journal. All earlier bytes of the segment must be flushed or covered.</summary>
    public void Offer(Segment segment, WritePieces pieces)
    {
        IsInCall = true;
        CoversSegment = Writer?.TryAdd(segment, pieces) == true;
        IsInCall = false;
        if (CoversSegment)
            _generation = Writer!.Generation;
    }

    /// <summary>
    /// Removes the log from the journal. Required before its bytes are truncated or replaced, or a replay would bring
    /// them back.
    /// </summary>
    public void Discard()
    {
        IsInCall = true;
        Writer?.Discard(_generation);
        IsInCall = false;
        CoversSegment = false;
        _generation = 0;
    }
}
