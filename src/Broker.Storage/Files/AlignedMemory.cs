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
}
