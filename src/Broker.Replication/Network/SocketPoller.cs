using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The process's I/O threads, on one edge-triggered epoll instance. A thread that receives
/// events runs their continuations itself; the runtime's poller would wake a pool thread for them. Linux only.
/// </summary>
internal sealed class SocketPoller
{
    private const int AddOperation = 1;
    private const int DeleteOperation = 2;
    private const uint Readable = 0x1;
    private const uint Writable = 0x4;
    private const uint Ended = 0x8 | 0x10 | 0x2000; // EPOLLERR, EPOLLHUP, EPOLLRDHUP
    private const uint EdgeTriggered = 1u << 31;
    private const int MaxEvents = 128;
    private const int MaxThreads = 16;

    // struct epoll_event starts with the event mask and ends with our 64-bit key. It is packed on x64 only.
    private static readonly int EventSize = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    private static SocketPoller? _shared;
    private static object? _starting;

    private readonly ConcurrentDictionary<long, IPolled> _watched = new();
    private readonly ConcurrentDictionary<long, PolledTimer> _timers = new();
    private readonly RunQueue?[] _threads = new RunQueue?[ThreadCount];
    private readonly int _epoll = LinuxCalls.EpollCreate(LinuxCalls.CloseOnExec);
    private long _lastKey;

    private SocketPoller()
    {
        if (_epoll < 0)
            throw new SocketException((int)SocketError.TooManyOpenSockets);

        foreach (int index in Enumerable.Range(0, _threads.Length))
            new Thread(() => Run(index)) { IsBackground = true, Name = $"io-{index}" }.UnsafeStart();
        StallWatchdog.Watch(this);
    }

    /// <summary>Read once, when <see cref="Shared"/> is first used.</summary>
    public static int ThreadCount { get; set; } = Math.Clamp(Environment.ProcessorCount / 2, 1, MaxThreads);

    public static SocketPoller Shared => LazyInitializer.EnsureInitialized(ref _shared, ref _starting, () => new());

    /// <summary>Returns the key for <see cref="Remove"/>. Keys are never reused, unlike descriptors.</summary>
    /// <exception cref="SocketException">The kernel cannot watch another descriptor.</exception>
    public long Add(int descriptor, IPolled owner)
    {
        long key = Interlocked.Increment(ref _lastKey);
        _watched[key] = owner;
        if (Control(AddOperation, descriptor, key) != 0)
        {
            _watched.TryRemove(key, out _);
            throw new SocketException((int)SocketError.NoBufferSpaceAvailable);
        }

        if (owner is PolledTimer timer)
            _timers[key] = timer;
        return key;
    }

    /// <summary>The first call for a key must precede the closing of its descriptor.</summary>
    public void Remove(int descriptor, long key)
    {
        _timers.TryRemove(key, out _);
        if (_watched.TryRemove(key, out _))
            _ = Control(DeleteOperation, descriptor, key);
    }

    public bool IsStalled(TimeSpan tolerance) =>
        Array.TrueForAll(_threads, thread => thread?.HasOverrun(tolerance) == true);

    /// <summary>Waits for events once, outside a turn, so that their continuations run on the thread pool.</summary>
    public void PollForPool(int timeoutMs) => Dispatch(Wait(stackalloc byte[MaxEvents * EventSize], timeoutMs));

    private void Run(int index)
    {
        RunQueue queue = _threads[index] = RunQueue.OfThread;
        using var meter = new LoopMeter("network");
        Span<byte> buffer = stackalloc byte[MaxEvents * EventSize];
        while (true)
        {
            ReadOnlySpan<byte> events = Wait(buffer, Timeout.Infinite);
            long began = meter.BeginRound();
            queue.BeginTurn();
            Dispatch(events);
            queue.FinishTurn();
            meter.EndRound(began);
        }
    }

    private Span<byte> Wait(Span<byte> buffer, int timeoutMs)
    {
        int count = LinuxCalls.EpollWait(_epoll, ref buffer[0], MaxEvents, timeoutMs);
        return count >= 0 || Marshal.GetLastPInvokeError() == LinuxCalls.Interrupted
            ? buffer[..(Math.Max(count, 0) * EventSize)]
            : throw new InvalidOperationException($"epoll_wait failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private void Dispatch(ReadOnlySpan<byte> events)
    {
        // More events are waiting, and Raft's tick must not queue behind thousands of busy clients.
        if (events.Length == MaxEvents * EventSize)
        {
            foreach ((_, PolledTimer timer) in _timers)
                timer.Notify(isReadable: true, isWritable: false, hasEnded: false);
        }

        for (; !events.IsEmpty; events = events[EventSize..])
        {
            uint mask = MemoryMarshal.Read<uint>(events);
            if (_watched.TryGetValue(MemoryMarshal.Read<long>(events[(EventSize - 8)..]), out IPolled? owner))
                owner.Notify((mask & Readable) != 0, (mask & Writable) != 0, (mask & Ended) != 0);
        }
    }

    private int Control(int operation, int descriptor, long key)
    {
        Span<byte> interest = stackalloc byte[EventSize];
        MemoryMarshal.Write(interest, Readable | Writable | Ended | EdgeTriggered);
        MemoryMarshal.Write(interest[^8..], key);
        return LinuxCalls.EpollControl(_epoll, operation, descriptor, ref interest[0]);
    }
}
