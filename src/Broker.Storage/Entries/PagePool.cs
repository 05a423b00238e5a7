namespace Broker.Storage;

/// <summary>Rents out buffers of huge pages from a bounded number of slabs. Thread-safe.</summary>
internal sealed class PagePool(long bytes)
{
    private readonly Lock _gate = new();
    private readonly List<PageSlab> _slabs = [];

    public bool IsEnabled => bytes >= PageSlab.Bytes;

    public int Slabs
    {
        get
        {
            lock (_gate)
                return _slabs.Count;
        }
    }

    /// <summary>Returns a buffer that starts at a page boundary, or null if the pool is exhausted.</summary>
    public SharedBuffer? TryRent(int length)
    {
        if (length > PageSlab.Bytes)
            return null;
        lock (_gate)
        {
            foreach (PageSlab slab in _slabs)
            {
                if (slab.TryRent(length) is { } buffer)
                    return buffer;
            }

            if (_slabs.Count >= bytes / PageSlab.Bytes)
                return null;
            _slabs.Add(new PageSlab());
            return _slabs[^1].TryRent(length);
        }
    }

    /// <summary>Frees the pages that were not needed since the previous call.</summary>
    public void Trim()
    {
        lock (_gate)
            _slabs.RemoveAll(static slab => slab.Trim());
    }
}
