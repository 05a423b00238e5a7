namespace Broker.Workflows.Setup.Files;

/// <summary>
/// Stops work on a file before the heap is full. A full heap can fail an allocation on any thread, even one that
/// reports the failure, and that aborts the process. One caller at a time.
/// </summary>
internal sealed class HeapCheck(long heapBytes)
{
    private const double MaxLive = 0.85;

    private long _next = (long)(heapBytes * MaxLive);
    private int _collections = -1;

    public static HeapCheck OfProcess() => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Also for a single allocation that does not fit, which leaves enough memory to report it.</summary>
    public string Explain(string path) =>
        $"{path} needs more memory than the heap limit of {heapBytes >> 20} MiB; split the file, or raise the "
        + "container's memory limit or DOTNET_GCHeapHardLimit";

    /// <summary>Cheap enough to call for every value.</summary>
    /// <exception cref="InsufficientMemoryException">The heap is nearly full of live objects.</exception>
    public void Require()
    {
        if (_collections == GC.CollectionCount(0))
            return;
        if (GC.GetTotalMemory(forceFullCollection: false) > _next)
        {
            GC.Collect();
            long live = GC.GetTotalMemory(forceFullCollection: false);
            if (live > heapBytes * MaxLive)
                throw new InsufficientMemoryException();

            // Without this distance, a heap just below the limit would be collected again at once.
            _next = Math.Max(_next, live + (heapBytes / 32));
        }

        _collections = GC.CollectionCount(0);
    }
}
