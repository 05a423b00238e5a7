namespace Broker.Storage;

/// <summary>
/// The disk operations that a broker has in flight. Their age is counted in samples instead of time, so it stands still
/// while the process is paused or gets no CPU. Tracking takes no lock, allocation or clock reading. Thread-safe.
/// </summary>
internal sealed class DiskActivity
{
    /// <summary>More than the threads that do I/O. Operations beyond it are not tracked.</summary>
    private const int Capacity = 256;
    private const int DeleteAllowance = 10;

    private readonly Slot[] _slots = [.. Enumerable.Range(0, Capacity).Select(_ => new Slot())];
    private long _sample = 1;
    private long _lastFlush;

    /// <summary>The number of samples since a flush last began.</summary>
    public long SamplesSinceFlush => Volatile.Read(ref _sample) - Volatile.Read(ref _lastFlush);

    /// <summary>Tracks an operation until the result is disposed, exactly once and on any thread.</summary>
    public IDisposable? Begin(DiskOperationKind kind, string path)
    {
        long now = Volatile.Read(ref _sample);
        if (kind == DiskOperationKind.Flush)
            Volatile.Write(ref _lastFlush, now);

        // Each thread starts at its own slot, so that threads do not compete for the first ones.
        int first = Stripes.First(Capacity / 2);
        for (int i = 0; i < Capacity; i++)
        {
            Slot slot = _slots[(first + i) % Capacity];
            if (slot.TryBegin(now, kind, path))
                return slot;
        }

        return null;
    }

    /// <summary>Ages every operation in flight by one sample.</summary>
    public DiskSample Sample()
    {
        long now = Interlocked.Increment(ref _sample);
        DiskSample oldest = default;
        int inFlight = 0;
        foreach (Slot slot in _slots)
        {
            if (slot.Began is not (> 0 and var began))
                continue;
            inFlight++;
            int age = int.CreateSaturating(now - began) / (slot.Kind == DiskOperationKind.Delete ? DeleteAllowance : 1);
            if (age > oldest.Age)
                oldest = new DiskSample(age, slot.Kind, slot.Path, 0);
        }

        return oldest with { InFlight = inFlight };
    }

    private sealed class Slot : IDisposable
    {
        private long _began;

        /// <summary>The sample after which the operation began; 0 while the slot is free.</summary>
        public long Began => Volatile.Read(ref _began);

        public DiskOperationKind Kind { get; private set; }

        public string? Path { get; private set; }

        public bool TryBegin(long now, DiskOperationKind kind, string path)
        {
            if (Began != 0 || Interlocked.CompareExchange(ref _began, now, 0) != 0)
                return false;
            (Kind, Path) = (kind, path);
            return true;
        }

        public void Dispose() => Volatile.Write(ref _began, 0);
    }
}
