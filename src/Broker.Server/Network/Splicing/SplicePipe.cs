using System.Runtime.InteropServices;

namespace Broker.Server.Network.Splicing;

/// <summary>
/// A Linux pipe through which references to pinned memory reach a socket, so that the bytes are not copied. The
/// process has a few, and one send uses one at a time. No call blocks.
/// </summary>
internal sealed class SplicePipe
{
    /// <summary>Each takes two of the descriptors that are reserved for the runtime.</summary>
    public const int MaxPipes = 16;

    private const int PipeBytes = 1 << 20;
    private const int MaxVectors = 64;
    private const int CloseOnExec = 0x80000;
    private const int SetPipeSize = 1031; // F_SETPIPE_SZ
    private const int OutputQueue = 0x5411; // SIOCOUTQ
    private const int NonBlocking = 2; // SPLICE_F_NONBLOCK
    private const int Interrupted = 4;
    private const int WouldBlock = 11;

    private static readonly PipeFunction Pipe = Find<PipeFunction>("pipe2");
    private static readonly CloseFunction Close = Find<CloseFunction>("close");
    private static readonly ControlFunction Fcntl = Find<ControlFunction>("fcntl");
    private static readonly QueryFunction Ioctl = Find<QueryFunction>("ioctl");
    private static readonly MapFunction Vmsplice = Find<MapFunction>("vmsplice");
    private static readonly MoveFunction Splice = Find<MoveFunction>("splice");

    private static readonly Lock Gate = new();
    private static readonly Stack<SplicePipe> Idle = new();
    private static int _open;

    private readonly int _readEnd;
    private readonly int _writeEnd;
    private int _pending;

    private SplicePipe(int readEnd, int writeEnd) => (_readEnd, _writeEnd) = (readEnd, writeEnd);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int PipeFunction(ref int descriptors, int flags);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int CloseFunction(int descriptor);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int ControlFunction(int descriptor, int command, nint value);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int QueryFunction(int descriptor, nint request, ref int value);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate nint MapFunction(int pipe, ref nint vectors, nint count, int flags);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate nint MoveFunction(int from, nint fromOffset, int to, nint toOffset, nint length, int flags);

    /// <summary>Returns null if all pipes are in use or the system refuses another.</summary>
    public static SplicePipe? TryRent()
    {
        lock (Gate)
        {
            if (Idle.TryPop(out SplicePipe? pipe))
                return pipe;
            Span<int> ends = stackalloc int[2];
            if (_open == MaxPipes || Pipe(ref ends[0], CloseOnExec) != 0)
                return null;

            // If this is refused, the pipe takes less of each send.
            Fcntl(ends[1], SetPipeSize, PipeBytes);
            _open++;
            return new SplicePipe(ends[0], ends[1]);
        }
    }

    /// <summary>The bytes that a socket's peer has not acknowledged; 0 if the socket has failed.</summary>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public static int UnacknowledgedBytes(SafeHandle socket)
    {
        using var descriptor = new Descriptor(socket);
        int bytes = 0;
        Ioctl(descriptor.Value, OutputQueue, ref bytes);
        return bytes;
    }

    /// <summary>
    /// Fills the empty pipe from segments of pinned arrays. Returns the bytes that it took: none if a sandbox forbids
    /// the call.
    /// </summary>
    public int Fill(ReadOnlySpan<ArraySegment<byte>> segments)
    {
        int count = Math.Min(segments.Length, MaxVectors);
        Span<nint> vectors = stackalloc nint[2 * MaxVectors];
        for (int i = 0; i < count; i++)
        {
            vectors[2 * i] = Marshal.UnsafeAddrOfPinnedArrayElement(segments[i].Array!, segments[i].Offset);
            vectors[(2 * i) + 1] = segments[i].Count;
        }

        return _pending = (int)Math.Max(0, (long)Vmsplice(_writeEnd, ref vectors[0], count, NonBlocking));
    }

    /// <summary>Moves the pipe's contents to a non-blocking socket. Returns false if the socket is full.</summary>
    /// <exception cref="ClientLostException">The connection is broken.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public bool TryDrain(SafeHandle socket)
    {
        using var descriptor = new Descriptor(socket);
        while (_pending > 0)
        {
            nint moved = Splice(_readEnd, 0, descriptor.Value, 0, _pending, NonBlocking);
            int errno = moved < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (moved > 0)
            {
                _pending -= (int)moved;
            }
            else if (errno == WouldBlock)
            {
                return false;
            }
            else if (errno != Interrupted)
            {
                throw new ClientLostException(
                    "The connection was reset.", new IOException(Marshal.GetPInvokeErrorMessage(errno)));
            }
        }

        return true;
    }

    /// <summary>A pipe that still holds one client's bytes is closed, so that no other client gets them.</summary>
    public void Return()
    {
        lock (Gate)
        {
            if (_pending == 0)
            {
                Idle.Push(this);
                return;
            }

            Close(_readEnd);
            Close(_writeEnd);
            _open--;
        }
    }

    private static T Find<T>(string function) where T : Delegate => Marshal.GetDelegateForFunctionPointer<T>(
        NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), function));

    /// <summary>Keeps a descriptor from being closed and reused during a call.</summary>
    private readonly ref struct Descriptor
    {
        private readonly SafeHandle _handle;

        public Descriptor(SafeHandle handle)
        {
            bool isHeld = false;
            handle.DangerousAddRef(ref isHeld);
            _handle = handle;
        }

        public int Value => (int)_handle.DangerousGetHandle();

        public void Dispose() => _handle.DangerousRelease();
    }
}
