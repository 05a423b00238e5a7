using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// A broker-wide budget for entries that are not on disk yet. Received entries that do not fit are dropped and sent
/// again. Entries that the broker appends as a leader have a second budget, for which proposals wait.
/// </summary>
internal sealed class PeerMemory(long limit)
{
    private long _used;

    public long Limit => HeapPressure.OfProcess.Scale(limit, maxDivisor: 2);

    public long Used => Volatile.Read(ref _used);

    public bool TryTake(int bytes)
    {
        // An empty budget accepts any size, so that even the largest entry makes progress.
        long used = Interlocked.Add(ref _used, bytes);
        if (used <= Limit || used == bytes)
            return true;

        Interlocked.Add(ref _used, -bytes);
        return false;
    }

    /// <summary>Takes the bytes even if they exceed the limit.</summary>
    public void Take(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Give(long bytes) => Interlocked.Add(ref _used, -bytes);
}
