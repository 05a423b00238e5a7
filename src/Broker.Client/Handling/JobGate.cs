namespace Broker.Client.Handling;

/// <summary>
/// Applies the failure model to a queue's jobs. A job that must wait stays locked, which uses up no delivery. If it has
/// failed, it is also detached from its read loop, so that the loop can fetch the next one. Thread-safe.
/// </summary>
/// <param name="lastAttemptWait">How long a job waits before it is released for its last delivery.</param>
/// <param name="hasDeadLetterTopic">If false, the group discards failed jobs, so they are never released.</param>
internal sealed class JobGate(
    CircuitBreaker? breaker, int maxConcurrency, TimeSpan lastAttemptWait, Func<bool> hasDeadLetterTopic,
    TimeProvider clock)
{
    private const int MaxExtraDetached = 256;

    /// <summary>A job then returns to its queue, because another instance may be able to process it.</summary>
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan InPlaceRetryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<Task> _detached = [];

    // With detached jobs, the number of loops no longer limits the calls.
    private readonly SemaphoreSlim _slots = new(maxConcurrency);

    public CircuitBreaker? Breaker => breaker;

    public Task WhenDetachedEndAsync()
    {
        lock (_lock)
            return Task.WhenAll(_detached);
    }

    /// <summary>Completes when the job has ended or is detached.</summary>
    public async Task RunAsync(Job job, CancellationToken stopping)
    {
        TaskCompletionSource detach = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task processing = ProcessAsync(job, detach, stopping);
        if (await Task.WhenAny(processing, detach.Task).ConfigureAwait(false) == processing || !TryDetach(processing))
            await processing.ConfigureAwait(false);
    }

    private async Task ProcessAsync(Job job, TaskCompletionSource detach, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping, job.Lock.Lost);
        try
        {
            while (await AttemptAsync(job, detach, ended.Token).ConfigureAwait(false) is var (failure, isOutage))
            {
                if (isOutage || await HoldAsync(job, failure, detach, ended.Token).ConfigureAwait(false))
                    continue;
                job.Lock.SetError($"{failure.Error.GetType().FullName}: {failure.Error.Message}");
                job.Settle(failure.IsTemporary ? AckType.Release : AckType.Reject);
                return;
            }
        }
        catch (OperationCanceledException) when (job.Held is { } held)
        {
            lock (held.Partition.State.Lock)
                held.ReleaseUnseen();
        }
        finally
        {
            job.Ended();
        }
    }

    /// <summary>Returns null if the job has its outcome.</summary>
    private async Task<(JobFailure Failure, bool IsOutage)?> AttemptAsync(
        Job job, TaskCompletionSource detach, CancellationToken token)
    {
        CallPermit permit = await EnterAsync(job, detach, token).ConfigureAwait(false);
        try
        {
            if (job.Held is { IsAcknowledged: true } || await job.AttemptAsync(permit).ConfigureAwait(false)
                is not { } failure)
            {
                return null;
            }

            bool isOutage = failure is { IsTemporary: true, IsEvidence: true }
                && breaker?.Failed(permit, job.Id, failure.Error, job.DeliveriesLeft <= 1) == true;
            return job.Lock.IsAcknowledged ? null : (failure, isOutage);
        }
        finally
        {
            _slots.Release();
            breaker?.Return(permit);
        }
    }

    private async ValueTask<CallPermit> EnterAsync(Job job, TaskCompletionSource detach, CancellationToken token)
    {
        CallPermit permit = default;
        if (breaker is not null)
        {
            // Apache Kafka counts a delivery for every release, so a job stays here for the whole outage.
            using CancellationTokenSource expired = new(Timeout.InfiniteTimeSpan, clock);
            using CancellationTokenRegistration stop = token.Register(expired.Cancel);
            Task<CallPermit> entering = breaker.EnterAsync(job.Id, expired.Token).AsTask();
            if (!entering.IsCompleted && job.DeliveryLimit is not null)
                expired.CancelAfter(MaxHold);
            await PauseAsync(job, entering, breaker.HasFailed(job.Id) ? detach : null).ConfigureAwait(false);
            permit = await entering.ConfigureAwait(false);
        }

        try
        {
            await PauseAsync(job, _slots.WaitAsync(token), null).ConfigureAwait(false);
            return permit;
        }
        catch (OperationCanceledException)
        {
            breaker?.Return(permit);
            throw;
        }
    }

    /// <summary>Waits until a failed job may go back to its queue. Returns true if it runs here again.</summary>
    private async Task<bool> HoldAsync(
        Job job, JobFailure failure, TaskCompletionSource detach, CancellationToken token)
    {
        bool isBlameless = SerdeUnavailableException.IsCauseOf(failure.Error);
        if (isBlameless || !hasDeadLetterTopic())
        {
            job.Kept(isBlameless ? "a serde is unavailable" : "its group has no dead-letter topic", failure.Error);
            do
                await PauseAsync(job, Task.Delay(InPlaceRetryPause, clock, token), detach).ConfigureAwait(false);
            while (!failure.IsTemporary && !hasDeadLetterTopic());
            return failure.IsTemporary;
        }

        // The job waits before its last delivery and not in it, because that one runs alone.
        if (breaker is null || failure is not { IsTemporary: true, IsEvidence: true } || job.DeliveriesLeft != 1)
            return false;
        Task<bool> isOutage = breaker.WaitBeforeLastAttemptAsync(job.Id, lastAttemptWait, token);
        await PauseAsync(job, isOutage, detach).ConfigureAwait(false);
        return await isOutage.ConfigureAwait(false);
    }

    private static async ValueTask PauseAsync(Job job, Task wait, TaskCompletionSource? detach)
    {
        bool waits = !wait.IsCompleted;
        if (waits)
        {
            job.Held?.SetPaused(true);
            detach?.TrySetResult();
        }

        await wait.ConfigureAwait(false);
        if (waits)
            job.Held?.SetPaused(false);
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
