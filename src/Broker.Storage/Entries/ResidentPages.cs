using System.Runtime.InteropServices;

namespace Broker.Storage;

/// <summary>
/// Returns the pages of a discarded buffer to the operating system at once. The garbage collector would do that only
/// after a full collection, which a lightly loaded process may not run for hours, and which pauses a host application.
/// </summary>
internal static class ResidentPages
{
    private const int DontNeed = 4;
    private const int HugePages = 14;
    private const int NoHugePages = 15;
    private const int MinPages = 4;

    private static readonly AdviseFunction? Advise = OperatingSystem.IsLinux() && !HostPlatform.UsesPortableIo
        && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "madvise", out nint function)
            ? Marshal.GetDelegateForFunctionPointer<AdviseFunction>(function)
            : null;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int AdviseFunction(nint address, nint length, int advice);

    /// <summary>The pages that lie wholly inside the array read as zeros afterwards.</summary>
    public static void Release(byte[] bytes)
    {
        nint page = Environment.SystemPageSize;
        if (Advise is null || bytes.Length < MinPages * page)
            return;
        GCHandle pin = GCHandle.Alloc(bytes, GCHandleType.Pinned);
        nint start = (pin.AddrOfPinnedObject() + page - 1) & -page;
        nint end = (pin.AddrOfPinnedObject() + bytes.Length) & -page;
        Advise(start, end - start, DontNeed);
        pin.Free();
    }

    /// <summary>Unmaps whole pages of pinned memory, which read as zeros afterwards.</summary>
    public static bool TryRelease(nint address, int length) => Advise?.Invoke(address, length, DontNeed) == 0;

    public static void PreferHuge(nint address, int length, bool isPreferred) =>
        Advise?.Invoke(address, length, isPreferred ? HugePages : NoHugePages);
}
