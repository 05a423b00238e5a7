using Broker.Replication;

namespace Broker.Server.Controller;

/// <summary>
/// A recurring event that can be awaited. To miss nothing, take <see cref="Next"/> first, then check the state, and
/// then wait. Firing allocates nothing while there are no waiters.
/// </summary>
internal sealed class Pulse
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _next;

    public Task Next
    {
        get
        {
            lock (_gate)
                return (_next ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public void Fire()
    {
        TaskCompletionSource? waiting;
        lock (_gate)
        {
            waiting = _next;
            _next = null;
        }

        waiting?.SetResult();
    }

    /// <summary>
    /// Waits until the condition holds. Returns false after <paramref name="patience"/>, which may be infinite.
    /// </summary>
    public async Task<bool> UntilAsync(
        Func<bool> condition, TimeSpan patience, TimeProvider time, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        for (bool isFirst = true; ; isFirst = false)
        {
            Task next = Next;
            if (condition())
                return true;

            // The shared tick serves only a timeout that is a whole number of ticks.
            bool isLimited = patience != Timeout.InfiniteTimeSpan;
            TimeSpan left = isLimited && !isFirst ? patience - time.GetElapsedTime(began) : patience;
            if (isLimited && left <= TimeSpan.Zero)
                return false;
            if (!await next.WithinAsync(left, time, cancellation))
                return condition();
        }
    }
}
