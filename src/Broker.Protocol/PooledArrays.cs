using System.Buffers;

namespace Broker.Protocol;

/// <summary>
/// Returns arrays to the runtime's pool. That keeps one of each size for every thread, so a record that decompresses to
/// 2 MiB can leave 4 MiB with each. In a small heap that is filling up, large arrays are left to the collector.
/// </summary>
internal static class PooledArrays
{
    private const int LargeBytes = 128 << 10;
    private const long SmallHeapBytes = 1L << 30;

    private static readonly long HeapLimit = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public static void Return(byte[] array)
    {
        if (array.Length < LargeBytes || HeapLimit > SmallHeapBytes
            || GC.GetTotalMemory(forceFullCollection: false) < HeapLimit / 8 * 5)
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }
}
