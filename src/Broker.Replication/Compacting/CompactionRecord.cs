using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Compaction counters since the process started. Written by the compaction loop, read by any thread.
/// </summary>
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

    public void Count(in CompactionStep step)
    {
        Volatile.Write(ref _read, _read + step.BytesRead);
        Volatile.Write(ref _written, _written + step.BytesWritten);
    }

    public void Ended(bool failed)
    {
        if (failed)
            Volatile.Write(ref _failed, _failed + 1);
        else
            Volatile.Write(ref _passes, _passes + 1);
    }
}
