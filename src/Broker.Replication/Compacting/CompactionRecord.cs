using Broker.Storage;

namespace Broker.Replication;

/// <summary>Compaction counters since the process started. Thread-safe.</summary>
internal sealed class CompactionRecord
{
    private long _read;
    private long _written;
    private long _passes;
    private long _failed;

    public long BytesRead => Volatile.Read(ref _read);

    public long BytesWritten => Volatile.Read(ref _written);

    /// <summary>The number of completed passes.</summary>
    public long Passes => Volatile.Read(ref _passes);

    public long Failed => Volatile.Read(ref _failed);

    /// <summary>Null while compaction is disabled.</summary>
    public CompactionBacklog? Backlog { get; set; }

    public void Count(in CompactionStep step)
    {
        Interlocked.Add(ref _read, step.BytesRead);
        Interlocked.Add(ref _written, step.BytesWritten);
    }

    public void Ended(bool failed)
    {
        if (failed)
            Interlocked.Increment(ref _failed);
        else
            Interlocked.Increment(ref _passes);
    }
}
