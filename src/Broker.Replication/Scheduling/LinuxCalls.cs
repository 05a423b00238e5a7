using System.Runtime.InteropServices;

namespace Broker.Replication;

/// <summary>The Linux functions for waiting. Must not be used with portable I/O.</summary>
internal static class LinuxCalls
{
    public const int Interrupted = 4;
    public const int CloseOnExec = 0x80000;

    public static readonly CreateFunction EpollCreate = Find<CreateFunction>("epoll_create1");
    public static readonly ControlFunction EpollControl = Find<ControlFunction>("epoll_ctl");
    public static readonly WaitFunction EpollWait = Find<WaitFunction>("epoll_wait");
    public static readonly InitFunction SemaphoreInit = Find<InitFunction>("sem_init");
    public static readonly SemaphoreFunction SemaphorePost = Find<SemaphoreFunction>("sem_post");
    public static readonly SemaphoreFunction SemaphoreWait = Find<SemaphoreFunction>("sem_wait");
    public static readonly TimerCreateFunction TimerCreate = Find<TimerCreateFunction>("timerfd_create");
    public static readonly TimerSetFunction TimerSet = Find<TimerSetFunction>("timerfd_settime");
    public static readonly ReadFunction Read = Find<ReadFunction>("read");
    public static readonly CloseFunction Close = Find<CloseFunction>("close");

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    public delegate int CreateFunction(int flags);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    public delegate int ControlFunction(int epoll, int operation, int descriptor, ref byte interest);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    public delegate int WaitFunction(int epoll, ref byte events, int capacity, int timeoutMs);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int InitFunction(ref long semaphore, int isShared, uint value);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int SemaphoreFunction(ref long semaphore);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int TimerCreateFunction(int clock, int flags);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int TimerSetFunction(int descriptor, int flags, ref long times, nint oldTimes);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate nint ReadFunction(int descriptor, ref long into, nint length);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int CloseFunction(int descriptor);

    private static T Find<T>(string function)
        where T : Delegate =>
        Marshal.GetDelegateForFunctionPointer<T>(
            NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), function));
}
