using System.Net;
using Broker.Server.Http;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Http;

public sealed class BoundedListenerTests
{
    private const int MaxConnections = 4;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(2, 0, 2)]
    [InlineData(2, 2, 0)]
    [InlineData(3, 0, 0)]
    public async Task A_started_handshake_is_spared_unless_it_is_slow_or_one_of_many(int started, int age, int closed)
    {
        var time = new FakeTimeProvider();
        await using IConnectionListener listener = await new BoundedListenerFactory(new Endless(), MaxConnections, 0)
            .BindAsync(new IPEndPoint(IPAddress.Loopback, 0), Token);
        List<Connection> open = [];
        while (open.Count < MaxConnections)
            open.Add((Connection)(await listener.AcceptAsync(Token))!);
        foreach (Connection connection in open.Take(started))
            connection.Features.Get<ConnectionUse>()!.Protect(TimeSpan.FromSeconds(2), time);
        time.Advance(TimeSpan.FromSeconds(age));

        await listener.AcceptAsync(Token);

        Assert.Same(open[closed], Assert.Single(open, connection => connection.IsAborted));
    }

    private sealed class Connection : DefaultConnectionContext
    {
        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }

    private sealed class Endless : IConnectionListenerFactory, IConnectionListener
    {
        public EndPoint EndPoint { get; } = new IPEndPoint(IPAddress.Loopback, 0);

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
            new(this);

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken) => new(new Connection());

        public ValueTask UnbindAsync(CancellationToken cancellationToken) => default;

        public ValueTask DisposeAsync() => default;
    }
}
