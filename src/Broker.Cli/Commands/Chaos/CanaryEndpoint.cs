using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Canary;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;

namespace Broker.Cli.Commands.Chaos;

/// <summary>Serves the canary's metrics to Prometheus.</summary>
internal sealed class CanaryEndpoint(WebApplication application) : IAsyncDisposable
{
    private const int MaxConnections = 100;

    public string Url => $"{application.Urls.First()}/metrics";

    public static async Task<CanaryEndpoint> StartAsync(string listen, CancellationToken token)
    {
        string text = listen.Split(':') switch
        {
            ["" or "*", var port] => $"0.0.0.0:{port}",
            ["localhost", var port] => $"127.0.0.1:{port}",
            _ => listen,
        };
        if (!IPEndPoint.TryParse(text, out IPEndPoint? address)
            || !text.EndsWith($":{address.Port}", StringComparison.Ordinal))
        {
            throw new UsageException($"--listen {listen}: use an IP address and a port, such as 0.0.0.0:9464");
        }

        WebApplicationBuilder builder =
            WebApplication.CreateEmptyBuilder(new() { ContentRootPath = Path.GetTempPath() });
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics.AddMeter(CanaryMetrics.MeterName).AddPrometheusExporter());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Listen(address);
        });
        WebApplication application = builder.Build();
        application.MapPrometheusScrapingEndpoint("/metrics");
        try
        {
            await application.StartAsync(token);
            return new CanaryEndpoint(application);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            await application.DisposeAsync();
            throw new UsageException($"cannot listen on {listen}: {failure.Message} Choose another --listen address.");
        }
    }

    public ValueTask DisposeAsync() => application.DisposeAsync();

    /// <summary>The canary handles signals itself.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
