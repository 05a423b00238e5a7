using System.Diagnostics;
using System.Runtime.CompilerServices;
using Broker.Interleaving.Scheduling;

namespace Broker.Interleaving.Rewriting;

/// <summary>
/// Replaces framework methods that block or are not repeatable. A substitute has the original's name and parameters,
/// after the receiver. A constructor is named <c>New</c>, and a property getter <c>GetName</c>.
/// </summary>
public static class Substitutes
{
    private static readonly ConditionalWeakTable<Thread, ThreadStart> Bodies = [];
    private static readonly ConditionalWeakTable<Thread, ControlledThread> Started = [];

    private static ControlledThread Self => ControlledThread.Current
        ?? throw new InvalidOperationException("Instrumented code ran outside the scheduler. Use run.Time and fakes.");

    [Replaces(typeof(Lock))]
    public static Lock.Scope EnterScope(Lock gate)
    {
        if (ControlledThread.Current?.Planted is MissingLock)
            return default;

        Acquire(gate);
        return gate.EnterScope();
    }

    [Replaces(typeof(Lock.Scope))]
    public static void Dispose(ref Lock.Scope scope)
    {
        scope.Dispose();
        ForgetReleasedLocks();
    }

    [Replaces(typeof(Lock))]
    public static void Enter(Lock gate)
    {
        Acquire(gate);
        gate.Enter();
    }

    [Replaces(typeof(Lock))]
    public static bool TryEnter(Lock gate)
    {
        if (!gate.TryEnter())
            return false;

        Acquire(gate);
        return true;
    }

    [Replaces(typeof(Lock))]
    public static void Exit(Lock gate)
    {
        gate.Exit();
        ForgetReleasedLocks();
    }

    [Replaces(typeof(Monitor))]
    public static void Enter(object gate, ref bool taken)
    {
        Acquire(gate);
        Monitor.Enter(gate, ref taken);
    }

    [Replaces(typeof(Monitor))]
    public static void Exit(object gate)
    {
        Monitor.Exit(gate);
        ForgetReleasedLocks();
    }

    [Replaces(typeof(Monitor))]
    public static bool Wait(object gate)
    {
        ControlledThread self = Self;
        self.AwaitedMonitor = gate;
        Exit(gate);
        self.Scheduler.Block("a pulse", () => self.AwaitedMonitor is null);
        Acquire(gate);
        Monitor.Enter(gate);
        return true;
    }

    [Replaces(typeof(Monitor))]
    public static void Pulse(object gate) =>
        Self.Scheduler.Threads.Find(thread => thread.AwaitedMonitor == gate)?.AwaitedMonitor = null;

    [Replaces(typeof(SemaphoreSlim))]
    public static async Task<bool> WaitAsync(SemaphoreSlim semaphore, TimeSpan timeout, CancellationToken token)
    {
        using var expiry = new CancellationTokenSource(timeout, GetSystem());

        // The link is not disposed, which could wait for a callback outside the scheduler.
        Task entered = semaphore.WaitAsync(CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, token).Token);
        await Task.WhenAny(entered);
        if (entered.IsCanceled)
            token.ThrowIfCancellationRequested();
        return entered.IsCompletedSuccessfully;
    }

    [Replaces(typeof(SemaphoreSlim))]
    public static void Wait(SemaphoreSlim semaphore)
    {
        Self.Scheduler.Block("a semaphore", () => semaphore.CurrentCount > 0);
        semaphore.Wait();
    }

    [Replaces(typeof(TaskAwaiter))]
    public static void GetResult(ref TaskAwaiter awaiter)
    {
        TaskAwaiter copy = awaiter;
        ControlledThread.Current?.Scheduler.Block("a task", () => copy.IsCompleted);
        copy.GetResult();
    }

    [Replaces(typeof(Thread))]
    public static Thread New(ThreadStart body)
    {
        var thread = new Thread(body);
        Bodies.Add(thread, body);
        return thread;
    }

    [Replaces(typeof(Thread))]
    public static void Start(Thread thread)
    {
        ThreadStart body = Bodies.GetValue(thread, _ => throw new NotSupportedException("Pass only a ThreadStart."));
        ControlledThread started = Self.Scheduler.Spawn(thread.Name ?? "thread", body.Invoke);
        started.IsBackground = thread.IsBackground;
        Started.Add(thread, started);
    }

    [Replaces(typeof(Thread))]
    public static void UnsafeStart(Thread thread) => Start(thread);

    [Replaces(typeof(Thread))]
    public static void Join(Thread thread) =>
        Self.Scheduler.Block("a thread", () => Started.TryGetValue(thread, out var started) && started.IsFinished);

    [Replaces(typeof(Thread))]
    public static void Sleep(TimeSpan span)
    {
        Task delay = Task.Delay(span, GetSystem());
        Self.Scheduler.Block("the clock", () => delay.IsCompleted);
    }

    [Replaces(typeof(Task))]
    public static Task Delay(TimeSpan span, CancellationToken token) => Task.Delay(span, GetSystem(), token);

    [Replaces(typeof(TimeProvider))]
    public static TimeProvider GetSystem() => Self.Scheduler.Time;

    [Replaces(typeof(Stopwatch))]
    public static long GetTimestamp() => (long)(Self.Scheduler.Time.Elapsed.TotalSeconds * Stopwatch.Frequency);

    [Replaces(typeof(Random))]
    public static Random GetShared() => Self.Scheduler.Random;

    [Replaces(typeof(Environment))]
    public static int GetCurrentManagedThreadId() => Self.Id;

    /// <summary>The same on every machine, so that a seed replays there, and enough for several stripes.</summary>
    [Replaces(typeof(Environment))]
    public static int GetProcessorCount() => 4;

    [Replaces(typeof(Interlocked))]
    public static int Increment(ref int target) => Add(ref target, 1);

    [Replaces(typeof(Interlocked))]
    public static long Increment(ref long target) => Add(ref target, 1);

    [Replaces(typeof(Interlocked))]
    public static int Decrement(ref int target) => Add(ref target, -1);

    [Replaces(typeof(Interlocked))]
    public static long Decrement(ref long target) => Add(ref target, -1);

    [Replaces(typeof(Interlocked))]
    public static int Add(ref int target, int value) => target = ReadForUpdate(target) + value;

    [Replaces(typeof(Interlocked))]
    public static long Add(ref long target, long value) => target = ReadForUpdate(target) + value;

    [Replaces(typeof(Interlocked))]
    public static int Exchange(ref int target, int value) => Swap(ref target, value, target);

    [Replaces(typeof(Interlocked))]
    public static long Exchange(ref long target, long value) => Swap(ref target, value, target);

    [Replaces(typeof(Interlocked))]
    public static int CompareExchange(ref int target, int value, int expected) => Swap(ref target, value, expected);

    [Replaces(typeof(Interlocked))]
    public static long CompareExchange(ref long target, long value, long expected) => Swap(ref target, value, expected);

    private static T Swap<T>(ref T target, T value, T expected)
        where T : IEquatable<T>
    {
        T seen = ReadForUpdate(target);
        if (seen.Equals(expected))
            target = value;
        return seen;
    }

    // Only one thread runs, so an update is atomic unless it yields here.
    private static T ReadForUpdate<T>(T value)
    {
        if (ControlledThread.Current is { Planted: NonAtomicUpdate } self)
            self.Scheduler.MaybeSwitch(isSynchronization: true);
        return value;
    }

    private static void Acquire<T>(T gate)
        where T : class
    {
        if (ControlledThread.Current is not { } self || self.Locks.Contains(gate, ReferenceEqualityComparer.Instance))
            return;

        Predicate<object> isGate = held => ReferenceEquals(held, gate);
        self.Scheduler.Block("a lock", () => !self.Scheduler.Threads.Exists(other => other.Locks.Exists(isGate)));
        self.Locks.Add(gate);
    }

    private static void ForgetReleasedLocks() => ControlledThread.Current?.Locks
        .RemoveAll(held => held is Lock gate ? !gate.IsHeldByCurrentThread : !Monitor.IsEntered(held));
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class ReplacesAttribute(Type type) : Attribute
{
    public Type Type => type;
}
