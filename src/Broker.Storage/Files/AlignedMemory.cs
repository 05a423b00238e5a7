using System.Runtime.InteropServices;

namespace Broker.Storage;

/// <summary>Memory for <see cref="IFileSystem.OpenUnbuffered"/>.</summary>
internal static class AlignedMemory
{
    public const int PageSize = 4096;

    /// <summary>Returns zeroed, pinned memory that starts at a page boundary.</summary>
    public static Memory<byte> Allocate(int length)
    {
        byte[] bytes = GC.AllocateArray<byte>(length + PageSize, pinned: true);
        long address = Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0);
        return bytes.AsMemory((int)(-address & (PageSize - 1)), length);
    }

    /// <summary>
    /// Returns pinned huge pages, each of which a disk transfers as a single piece. Their array is one page longer, to
    /// allow for alignment. Linux only.
    /// </summary>
    public static ArraySegment<byte> AllocateHugePages(int count)
    {
        int length = count * PageSlab.PageBytes;
        HeapGuard.BeforeAllocation(length + PageSlab.PageBytes);
        byte[] bytes = GC.AllocateUninitializedArray<byte>(length + PageSlab.PageBytes, pinned: true);
        nint address = Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0);
        int start = (int)(-address & (PageSlab.PageBytes - 1));

        // The heap may have used this memory before, with small pages.
        ResidentPages.PreferHuge(address + start, length, true);
        ResidentPages.TryRelease(address + start, length);
        return new(bytes, start, length);
    }
}
