namespace Broker.Replication;

/// <summary>
/// Runs one round at a time. Signals coalesce: after <see cref="Signal"/> the round runs at least once from its start,
/// on whatever thread, and sees what was written before the signal.
/// </summary>
internal interface ILoop : IDisposable
{
    /// <summary>Any thread; never blocks. Ignored once disposed.</summary>
    void Signal();

    /// <summary>
    /// Called from a round, without any lock held. Runs the action; a loop with its own thread then also runs the work
    /// that the action made runnable, for a bounded time, instead of waking another thread for it.
    /// </summary>
    void RunWithContinuations(Action action) => action();
}
