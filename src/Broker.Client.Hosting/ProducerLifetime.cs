using Broker.Client.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Broker.Client.Hosting;

/// <summary>
/// Creates a producer when the host starts, so that invalid options fail the start and not the first request. Flushes
/// it after all services have stopped, within the host's shutdown timeout.
/// </summary>
internal sealed class ProducerLifetime<TKey, TValue>(IServiceProvider provider) : IHostedLifecycleService
{
    // Other services may have used up the timeout while the cluster is healthy.
    private static readonly TimeSpan MinFlushTime = TimeSpan.FromSeconds(1);

    // For records that are sent after the stop, as by a service's disposal.
    private static readonly TimeSpan LateFlushTime = TimeSpan.FromSeconds(5);

    // Null for an application's fake.
    private Producer? _producer;

    public Task StartAsync(CancellationToken token)
    {
        _producer = (provider.GetService<IBrokerProducer<TKey, TValue>>() as TypedProducer<TKey, TValue>)?.Producer;
        return Task.CompletedTask;
    }

    public async Task StoppedAsync(CancellationToken token)
    {
        if (_producer is not { } producer)
            return;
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

    public Task StartingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StopAsync(CancellationToken token) => Task.CompletedTask;
}
