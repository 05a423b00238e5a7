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

    /// <summary>Returns one pinned huge page, which a disk transfers as a single piece. Linux only.</summary>
    public static Memory<byte> AllocateHugePage()
    {
        const int size = PageSlab.PageBytes;
        byte[] bytes = GC.AllocateUninitializedArray<byte>(2 * size, pinned: true);
        nint address = Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0);
        int start = (int)(-address & (size - 1));

        // The heap may have used this memory before, with small pages.
        ResidentPages.PreferHuge(address + start, size, true);
        ResidentPages.TryRelease(address + start, size);
        return bytes.AsMemory(start, size);
    }
}
