using Broker.Storage;

namespace Broker.Testing.Faults;

/// <summary>What a slow, hung or full disk does to the file operations of one run of a broker. Thread-safe.</summary>
internal sealed class DiskFaults(ActiveFaults faults, CancellationToken killed)
{
    private readonly Lock _gate = new();

    /// <summary>On a full disk, the only free space is what the broker releases from its reserve.</summary>
    private long _released;

    public bool IsFull => faults.HasAny(FaultKinds.FullDisk);

    public long FreeWhileFull => Volatile.Read(ref _released);

    /// <exception cref="FlushFailedException">The broker was killed while it waited.</exception>
    public void BeforeChange() => Block(FaultKinds.HungDisk);

    /// <exception cref="FlushFailedException">The broker was killed while it waited.</exception>
    public void BeforeFlush() => Block(FaultKinds.SlowDisk);

    /// <summary>Called before a file grows to at least a length.</summary>
    /// <exception cref="StorageFullException">The disk is full.</exception>
    public void BeforeWrite(IFile file, string path, long end)
    {
        if (!IsFull)
        {
            Volatile.Write(ref _released, 0);
            return;
        }

        long growth = Math.Max(0, end - file.Length);
        lock (_gate)
        {
            if (growth > _released)
                throw new StorageFullException($"could not write {path}: the test has filled the disk");
            _released -= growth;
        }
    }

    /// <exception cref="StorageFullException">The disk is full.</exception>
    public void BeforeSetLength(IFile file, string path, long length)
    {
        BeforeWrite(file, path, length);
        if (!IsFull || Path.GetFileName(path) != DiskReserve.FileName)
            return;

        lock (_gate)
            _released += Math.Max(0, file.Length - length);
    }

    private void Block(FaultKinds kind)
    {
        if (!faults.HasAny(kind))
            return;

        faults.Block(kind, killed);
        if (killed.IsCancellationRequested)
            throw new FlushFailedException("The broker was killed.");
    }
}
