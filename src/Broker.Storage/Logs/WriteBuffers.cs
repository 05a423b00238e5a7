namespace Broker.Storage;

/// <summary>
/// The scratch space of one log's write. The logs that a thread writes share it, so an idle log keeps none.
/// </summary>
internal sealed class WriteBuffers
{
    [ThreadStatic]
    private static WriteBuffers? _spareOfThread;

    public List<LogEntry> Batch { get; } = [];

    public WritePieces Pieces { get; } = new();

    public List<IndexRecord> Points { get; } = [];

    public static WriteBuffers Rent()
    {
        WriteBuffers buffers = _spareOfThread ?? new();
        _spareOfThread = null;
        return buffers;
    }

    /// <summary>Releases the batch's entries. The caller must not use the buffers afterwards.</summary>
    public void Return()
    {
        foreach (LogEntry entry in Batch)
            entry.Buffer.Release();
        Batch.Clear();
        Pieces.Clear();
        Points.Clear();
        _spareOfThread = this;
    }
}
