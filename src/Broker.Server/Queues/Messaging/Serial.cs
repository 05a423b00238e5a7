using Broker.Storage;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// Runs the async methods of one connection one at a time, on the threads of the context in which it was created. Their
/// state therefore needs no locks, and changes only at an await.
/// </summary>
internal sealed class Serial : SynchronizationContext
{
    private const int ItemsPerTurn = 16;

    private readonly SynchronizationContext _outer = Current ?? new();
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _items = [];
    private bool _isScheduled;

    /// <summary>Charged for the turns, if set. Its owner disposes it.</summary>
    public LoopMeter? Meter { get; init; }

    /// <summary>Calls code outside the connection, whose own awaits must not continue here.</summary>
    public static T Outside<T>(Func<T> call)
    {
        SynchronizationContext? current = Current;
        SetSynchronizationContext((current as Serial)?._outer ?? current);
        try
        {
            return call();
        }
        finally
        {
            SetSynchronizationContext(current);
        }
    }

    public static void Outside(Action call) => Outside(() =>
    {
        call();
        return true;
    });

    /// <summary>Any thread.</summary>
    public void Post(Action action) => Post(static action => ((Action)action!)(), action);

    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (_items)
        {
            _items.Enqueue((d, state));
            if (_isScheduled)
                return;
            _isScheduled = true;
        }

        Schedule();
    }

    public override SynchronizationContext CreateCopy() => this;

    private void Schedule() => _outer.Post(static self => ((Serial)self!).RunTurn(), this);

    private void RunTurn()
    {
        SynchronizationContext? previous = Current;
        SetSynchronizationContext(this);
        Meter?.Claim();
        try
        {
            for (int i = 0; i < ItemsPerTurn; i++)
            {
                (SendOrPostCallback Callback, object? State) item;
                lock (_items)
                {
                    if (!(_isScheduled = _items.TryDequeue(out item)))
                        return;
                }

                item.Callback(item.State);
            }
        }
        finally
        {
            SetSynchronizationContext(previous);
        }

        Schedule();
    }
}

/// <summary>Wakes the methods of a connection that wait for a condition. They check it again.</summary>
internal sealed class Signal
{
    private TaskCompletionSource? _waiting;

    public Task WaitAsync() => (_waiting ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public void Set()
    {
        TaskCompletionSource? waiting = _waiting;
        _waiting = null;
        waiting?.SetResult();
    }
}
