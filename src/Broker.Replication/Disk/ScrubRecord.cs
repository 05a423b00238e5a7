using Broker.Storage;

namespace Broker.Replication;

/// <summary>The scrub's counters. Written by the scrub loop; any thread may read the totals.</summary>
internal sealed class ScrubRecord
{
    private long _bytes;
    private long _damaged;
    private long _lastPass;

    /// <summary>The bytes verified since the process started.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The corruptions found since the process started.</summary>
    public long Damaged => Volatile.Read(ref _damaged);

    /// <summary>When a pass over all logs last ended, in Unix seconds; 0 if none has.</summary>
    public long LastPass => Volatile.Read(ref _lastPass);

    public long PassBytes { get; private set; }

    public int PassDamaged { get; private set; }

    public void Begin() => (PassBytes, PassDamaged) = (0, 0);

    public void Count(in ScrubStep step)
    {
        PassBytes += step.Bytes;
        Interlocked.Add(ref _bytes, step.Bytes);
        if (step.Damage is null)
            return;
        PassDamaged++;
        Interlocked.Increment(ref _damaged);
    }

    public void End(DateTimeOffset now) => Volatile.Write(ref _lastPass, now.ToUnixTimeSeconds());
}
