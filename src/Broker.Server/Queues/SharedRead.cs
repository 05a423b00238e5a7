using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>A read of the log that several fetches use. Its creator holds the first reference.</summary>
internal sealed class SharedRead(LogSlices slices, long from, bool committedOnly)
{
    private int _references = 1;

    public LogSlices Slices => slices;

    /// <summary>Null until the log has been read.</summary>
    public FetchOutcome? Outcome { get; set; }

    public bool Covers(long offset, bool readCommitted) =>
        from <= offset && offset < slices.NextOffset.Value && readCommitted == committedOnly;

    public SharedRead Retain()
    {
        Interlocked.Increment(ref _references);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
            slices.Dispose();
    }
}
