using Broker.HttpApi;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Server.Network;
using Broker.Testing.Faults;
using Microsoft.Extensions.Logging;

namespace Broker.Testing;

/// <summary>The HTTP servers that <c>broker serve</c> would run for a broker's settings.</summary>
internal sealed class BrokerHttp(
    BrokerNode node, BrokerOptions options, Func<ListenerOptions, IClientListener> listen, ILoggerFactory loggers)
    : IAsyncDisposable
{
    public const string Listener = "http.bind";

    private readonly Stack<IAsyncDisposable?> _started = [];

    /// <exception cref="ListenerException">An address is in use or not local.</exception>
    public async Task StartAsync(CancellationToken token)
    {
        _started.Push(await HttpServer.StartProbesAsync(node, loggers, token).ConfigureAwait(false));
        if (options.HttpBind is { } bind)
            await ServeAsync(bind, token).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        while (_started.TryPop(out IAsyncDisposable? each))
        {
            if (each is not null)
                await each.DisposeAsync().ConfigureAwait(false);
        }
    }

    // The server binds another port, so that its clients pass through a listener that has the broker's faults.
    private async Task ServeAsync(HostAndPort bind, CancellationToken token)
    {
        var relay = new Relay(listen(new ListenerOptions(Listener, bind, bind)));
        _started.Push(relay);
        HostAndPort hidden = bind with { Port = 0 };
        HttpServer server = await (options.ServesHttpApi
            ? HttpApiServer.StartAsync(new(hidden, () => node, loggers), token)
            : HttpServer.StartAsync(hidden, () => node.IsCaughtUp, node, loggers, token)).ConfigureAwait(false);
        _started.Push(server);
        relay.Start(LocalAddress.Of(server.BoundAddress));
    }
}
