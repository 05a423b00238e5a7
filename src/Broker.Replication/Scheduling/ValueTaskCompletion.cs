using System.Threading.Tasks.Sources;

namespace Broker.Replication;

/// <summary>
/// A reusable source of value tasks. It works like <see cref="ManualResetValueTaskSourceCore{T}"/>, but resumes a
/// waiter in the <see cref="RunQueueContext"/> without an allocation. One waiter and one result at a time.
/// </summary>
/// <param name="mayRunInline">Whether setting the result may run the waiter before it returns.</param>
internal class ValueTaskCompletion<T>(bool mayRunInline = false) : IValueTaskSource<T>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<T> _core;
    private Action<object?>? _continuation;
    private object? _state;

    /// <summary>The token of the current value task.</summary>
    public short Version => _core.Version;

    public void Reset() => _core.Reset();

    public void SetResult(T result) => _core.SetResult(result);

    public void SetException(Exception exception) => _core.SetException(exception);

    public virtual T GetResult(short token) => _core.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        bool usesRunQueue = flags == ValueTaskSourceOnCompletedFlags.UseSchedulingContext
            && SynchronizationContext.Current is RunQueueContext;
        _core.RunContinuationsAsynchronously = !usesRunQueue && !mayRunInline;
        if (!usesRunQueue)
        {
            _core.OnCompleted(continuation, state, token, flags);
            return;
        }

        (_continuation, _state) = (continuation, state);
        _core.OnCompleted(static self => ((ValueTaskCompletion<T>)self!).Resume(), this, token, default);
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);

    private void Resume()
    {
        if (mayRunInline && RunQueue.IsInTurn && SynchronizationContext.Current is RunQueueContext)
            Continue();
        else
            RunQueue.Post(static self => ((ValueTaskCompletion<T>)self!).Continue(), this);
    }

    private void Continue()
    {
        (Action<object?> continuation, object? state) = (_continuation!, _state);
        (_continuation, _state) = (null, null);
        continuation(state);
    }
}
