using Broker.Interleaving.Scheduling;

namespace Broker.Interleaving;

/// <summary>The threads, clock and random numbers of one schedule of a scenario.</summary>
public sealed class Run
{
    private readonly Scheduler _scheduler;

    internal Run(Scheduler scheduler) => _scheduler = scheduler;

    public VirtualTime Time => _scheduler.Time;

    public Random Random => _scheduler.Random;

    /// <summary>Starts a thread. An exception fails the run at once, even if the task is never awaited.</summary>
    public Task Start(Action work) => Start(() =>
    {
        work();
        return Task.CompletedTask;
    });

    /// <inheritdoc cref="Start(Action)"/>
    public Task Start(Func<Task> work) => _scheduler.Start(work);

    /// <summary>Runs each action on its own thread. Use <see cref="Start(Func{Task})"/> for async work.</summary>
    public Task Together(params Action[] threads) => Task.WhenAll(threads.Select(work => Start(work)));

    /// <summary>Lets another thread run here.</summary>
    public void Yield() => _scheduler.MaybeSwitch(isSynchronization: true);

    /// <summary>Blocks this thread. The condition must not block, and so must not take locks.</summary>
    public void WaitUntil(Func<bool> condition) => _scheduler.Block("a condition", condition);

    /// <summary>Blocks this thread until no other can run. The clock does not advance meanwhile.</summary>
    public void WaitUntilIdle() => _scheduler.BlockUntilIdle();
}
