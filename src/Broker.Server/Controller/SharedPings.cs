using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>
/// Pings brokers for many callers, with one ping in flight per broker. A caller never joins a ping that was sent before
/// its call, because the broker may have responded to that one and died since. Thread-safe.
/// </summary>
/// <param name="ping">Ends within a timeout of its own, and does not throw.</param>
internal sealed class SharedPings(Func<BrokerId, Task> ping)
{
    private readonly Lock _gate = new();

    /// <summary>Has a key for each ping in flight. The value is the next ping, if a caller waits for one.</summary>
    private readonly Dictionary<BrokerId, TaskCompletionSource?> _next = [];

    public Task PingAsync(BrokerId broker)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (!_next.TryAdd(broker, null))
                return (_next[broker] ??= done).Task;
        }

        _ = RunAsync(broker, done);
        return done.Task;
    }

    private async Task RunAsync(BrokerId broker, TaskCompletionSource? current)
    {
        while (current is { } done)
        {
            await ping(broker);
            lock (_gate)
            {
                _next.Remove(broker, out current);
                if (current is not null)
                    _next.Add(broker, null);
            }

            done.SetResult();
        }
    }
}
