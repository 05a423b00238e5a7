using Broker.Client.Queues.Consuming;

namespace Broker.Client.Hosting.Processing;

/// <summary>
/// Holds a queue handler's jobs while its circuit is open, without using up their deliveries. A job that has failed is
/// detached from its read loop, so that the loop can fetch an untried one for the next probe. Thread-safe.
/// </summary>
internal sealed class JobGate(CircuitBreaker breaker, int maxConcurrency, TimeProvider clock)
{
    private const int MaxExtraDetached = 256;
    private const int KafkaDeliveryLimit = 5;

    /// <summary>A job then returns to its queue, because another instance may be able to process it.</summary>
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly List<Task> _detached = [];

    // With detached jobs, the number of loops no longer limits the calls.
    private readonly SemaphoreSlim _slots = new(maxConcurrency);

    public CircuitBreaker Breaker => breaker;

    public Task WhenDetachedEndAsync()
    {
        lock (_lock)
            return Task.WhenAll(_detached);
    }

    /// <summary>Completes when the job has ended or is detached.</summary>
    /// <param name="process">Passes its argument to <see cref="EnterAsync"/>.</param>
    public async Task RunAsync(Func<TaskCompletionSource, Task> process)
    {
        TaskCompletionSource detach = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task job = process(detach);
        if (await Task.WhenAny(job, detach.Task).ConfigureAwait(false) == job || !TryDetach(job))
            await job.ConfigureAwait(false);
    }

    /// <summary>Returns a permit, to be passed to <see cref="Exit"/>, or null if the job is no longer locked.</summary>
    /// <param name="isReleaseFree">False for Apache Kafka, which counts a delivery for every release.</param>
    public async Task<CallPermit?> EnterAsync(
        RecordId id, RecordLock job, bool isReleaseFree, TaskCompletionSource detach, CancellationToken stopping)
    {
        using CancellationTokenSource expired = new(Timeout.InfiniteTimeSpan, clock);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(stopping, job.Lost, expired.Token);
        CallPermit permit = default;
        job.SetPaused(true);
        try
        {
            ValueTask<CallPermit> entering = breaker.EnterAsync(id, wait.Token);
            if (!entering.IsCompleted && isReleaseFree)
                expired.CancelAfter(MaxHold);
            if (!entering.IsCompleted && breaker.HasFailed(id))
                detach.TrySetResult();
            permit = await entering.ConfigureAwait(false);
            await _slots.WaitAsync(wait.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            breaker.Return(permit);
            lock (job.Partition.State.Lock)
                job.ReleaseUnseen();
            return null;
        }

        job.SetPaused(false);
        if (!job.IsAcknowledged)
            return permit;
        Exit(permit);
        return null;
    }

    /// <summary>Returns true if the job must wait for the circuit instead of being released.</summary>
    public bool Failed(CallPermit permit, RecordId id, RecordLock job, Exception error)
    {
        // One delivery early, because the last one runs alone, so that no other job could be a probe.
        int limit = job.Partition.State.DeliveryLimit is > 0 and var known ? known : KafkaDeliveryLimit;
        return breaker.Failed(permit, id, error, isAtLimit: job.DeliveryCount >= limit - 1);
    }

    public void Exit(CallPermit permit)
    {
        _slots.Release();
        breaker.Return(permit);
    }

    private bool TryDetach(Task job)
    {
        lock (_lock)
        {
            _detached.RemoveAll(each => each.IsCompleted);
            if (_detached.Count >= maxConcurrency + MaxExtraDetached)
                return false;
            _detached.Add(job);
            return true;
        }
    }
}
