using System.Net;
using System.Net.Sockets;
using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.SchemaRegistry.Rest;

/// <summary>Serves HTTP on a socket that it owns. Kestrel starts only when the first client connects.</summary>
internal sealed partial class RestListener : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _aborting = new();
    private readonly Socket _socket;
    private readonly EndPoint _address;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _serving;

    public RestListener(
        Socket socket, BrokerOptions options, HttpSecurity security, RequestDelegate handler, ILoggerFactory loggers,
        ILogger logger)
    {
        (_socket, _address, _time, _logger) = (socket, socket.LocalEndPoint!, security.Time, logger);
        if (security is { Tls: null, Options.RequiresAuthentication: true }
            && !IPAddress.IsLoopback(((IPEndPoint)_address).Address))
        {
            LogUnencrypted();
        }

        _serving = ServeAsync(first => Build(first, options.Resources.HttpConnections, security, handler, loggers));
    }

    public Task StopAsync()
    {
        _aborting.CancelAfter(StopTimeout);
        Close();
        return _serving;
    }

    /// <summary>Frees the port at once, and aborts the connections.</summary>
    public void Dispose()
    {
        _aborting.Cancel();
        Close();
    }

    private void Close()
    {
        _closing.Cancel();
        _socket.Dispose();
    }

    private async Task ServeAsync(Func<Socket, WebApplication> build)
    {
        while (await AcceptAsync() is { } first)
        {
            try
            {
                await using WebApplication application = build(first);
                await application.StartAsync(CancellationToken.None);
                await Task.Delay(Timeout.Infinite, _closing.Token).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
                await application.StopAsync(_aborting.Token);
            }
            catch (Exception failure)
            {
                first.Dispose();
                LogFailed(failure);
            }
        }
    }

    /// <summary>Null once the listener is closed.</summary>
    private async Task<Socket?> AcceptAsync()
    {
        while (!_closing.IsCancellationRequested)
        {
            Socket? accepted = null;
            try
            {
                accepted = await _socket.AcceptAsync(_closing.Token);
                accepted.NoDelay = true;
                return accepted;
            }
            catch (Exception failure) when (failure is SocketException or OperationCanceledException
                or ObjectDisposedException)
            {
                // The client has gone, descriptors have run out, or the listener is closing.
                accepted?.Dispose();
                await Task.Delay(AcceptPause, _time, _closing.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    private WebApplication Build(
        Socket first, int maxConnections, HttpSecurity security, RequestDelegate handler, ILoggerFactory loggers)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton<IHostLifetime>(new EmbeddedLifetime());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;

            // Above the API's own limit, so that a client can finish sending and then read the error.
            kestrel.Limits.MaxRequestBodySize = 128 << 20;
            kestrel.Listen(_address, listen => KestrelTls.Configure(listen, security));
        });
        builder.Services.RemoveAll<IConnectionListenerFactory>();
        builder.Services.AddSingleton<IConnectionListenerFactory>(
            new BoundedListenerFactory(new Transport(this, first), maxConnections, maxWaiting: 0));
        WebApplication application = builder.Build();
        application.Run(handler);
        return application;
    }

    [LoggerMessage(LogLevel.Warning, "The schema registry receives credentials unencrypted. Set http.ssl.enable=true.")]
    private partial void LogUnencrypted();

    [LoggerMessage(LogLevel.Error, "The schema registry's HTTP server failed")]
    private partial void LogFailed(Exception failure);

    /// <summary>Gives Kestrel the connection that started it, and then the following ones.</summary>
    private sealed class Transport(RestListener owner, Socket first) : IConnectionListenerFactory, IConnectionListener
    {
        private readonly SocketConnectionContextFactory _connections =
            new(new SocketConnectionFactoryOptions { MaxReadBufferSize = 64 << 10 }, owner._logger);

        private Socket? _first = first;

        public EndPoint EndPoint => owner._address;

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
            new(this);

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken) =>
            (Interlocked.Exchange(ref _first, null) ?? await owner.AcceptAsync()) is { } socket
                ? _connections.Create(socket)
                : null;

        public ValueTask UnbindAsync(CancellationToken cancellationToken)
        {
            owner.Close();
            return default;
        }

        public ValueTask DisposeAsync()
        {
            Interlocked.Exchange(ref _first, null)?.Dispose();
            _connections.Dispose();
            return default;
        }
    }

    /// <summary>The default would take over the signals of the process that embeds the broker.</summary>
    private sealed class EmbeddedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
