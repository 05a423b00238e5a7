using System.Collections.Concurrent;

namespace Broker.Interleaving.Scheduling;

/// <summary>A reusable real thread that runs one <see cref="ControlledThread"/> after another.</summary>
internal sealed class Worker
{
    private static readonly ConcurrentStack<Worker> Idle = new();

    private readonly ManualResetEventSlim _turn = new(initialState: false, spinCount: 0);
    private ControlledThread? _assigned;
    private Func<Action?>? _takePoolWork;
    private bool _isRetired;

    private Worker() => new Thread(Loop) { IsBackground = true, Name = "interleaving" }.UnsafeStart();

    public static void Resume(ControlledThread thread)
    {
        thread.Worker ??= Idle.TryPop(out Worker? idle) ? idle : new Worker();
        thread.Worker._assigned = thread;
        thread.Worker._turn.Set();
    }

    public void AwaitTurn()
    {
        _turn.Wait();
        _turn.Reset();
    }

    /// <summary>Returns work that this thread has queued for the thread pool, if any.</summary>
    public Action? TakePoolWork() => _takePoolWork!();

    public void Release() => Idle.Push(this);

    /// <summary>Ends the real thread after its current work. Only that thread may call it.</summary>
    public void Retire() => _isRetired = true;

    private void Loop()
    {
        _takePoolWork = RuntimeInternals.CapturePoolWork();
        ExecutionContext empty = ExecutionContext.Capture()!;
        while (!_isRetired)
        {
            AwaitTurn();
            ControlledThread thread = _assigned!;
            ControlledThread.Current = thread;
            ExecutionContext.Restore(empty);
            SynchronizationContext.SetSynchronizationContext(thread.Scheduler);
            thread.Scheduler.RunToEnd(thread);
        }
    }
}
