using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;

namespace Broker.Client.Hosting;

/// <summary>
/// Flushes every open producer of the host's client after all services have stopped, within the host's shutdown
/// timeout. Thread-safe.
/// </summary>
internal sealed class ProducerShutdown : IHostedLifecycleService
{
    // Other services may have used up the timeout while the cluster is healthy.
    private static readonly TimeSpan MinFlushTime = TimeSpan.FromSeconds(1);

    // For records that are sent after the stop, as by a service's disposal.
    private static readonly TimeSpan LateFlushTime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Producer, bool> _open = [];

    public void Add(Producer producer)
    {
        producer.OnClosing = closing => _open.TryRemove(closing, out _);
        _open[producer] = true;
    }

    public Task StoppedAsync(CancellationToken token) =>
        Task.WhenAll(_open.Keys.Select(producer => FlushAsync(producer, token)));

    public Task StartingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StartAsync(CancellationToken token) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StopAsync(CancellationToken token) => Task.CompletedTask;

    private static async Task FlushAsync(Producer producer, CancellationToken token)
    {
        Task flushed = producer.FlushAsync(CancellationToken.None);
        await Task.WhenAll(
                flushed.WaitAsync(MinFlushTime, producer.Clock, CancellationToken.None),
                flushed.WaitAsync(producer.CloseTimeout ?? Timeout.InfiniteTimeSpan, producer.Clock, token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (flushed.IsCompleted)
        {
            producer.CloseTimeout ??= LateFlushTime;
            return;
        }

        producer.CloseTimeout = TimeSpan.Zero;
        await producer.DisposeAsync().ConfigureAwait(false);
    }
}
