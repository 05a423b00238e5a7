using Broker.Client.Hosting.Processing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting;

/// <summary>Logs suspect configuration, and fails the start if the cluster refuses what a handler needs.</summary>
internal sealed class StartupCheck(OptionSource source, IEnumerable<HandlerStatus> handlers, ILoggerFactory? loggers)
    : IHostedLifecycleService
{
    /// <summary>The host starts even if the cluster is down. A later refusal fails the health check.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    public Task StartAsync(CancellationToken token)
    {
        if (loggers is not null)
            source.Check(loggers.CreateLogger(HandlerTelemetry.LogCategory));
        return Task.CompletedTask;
    }

    public async Task StartedAsync(CancellationToken token)
    {
        Task[] all = [.. handlers.Select(handler => handler.Granted)];
        await Task.WhenAll(all).Observed().WaitAsync(MaxWait, token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(all.Where(each => each.IsFaulted)).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken token) => Task.CompletedTask;

    public Task StopAsync(CancellationToken token) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken token) => Task.CompletedTask;
}
