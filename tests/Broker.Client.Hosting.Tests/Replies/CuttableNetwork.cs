using System.Collections.Concurrent;
using System.Net.Sockets;
using Broker.Model;

namespace Broker.Client.Hosting.Tests.Replies;

/// <summary>The connections and the clock of one client, which can be cut off while others stay connected.</summary>
internal sealed class CuttableNetwork : IDisposable
{
    private readonly ConcurrentBag<TcpClient> _connections = [];
    private readonly SkippingClock _clock = new();
    private volatile bool _isCut;

    public TimeProvider Clock => _clock;

    public async Task<Stream> OpenAsync(HostAndPort address, CancellationToken token)
    {
        TcpClient connection = new();
        _connections.Add(connection);
        if (_isCut)
            throw new IOException("The network is cut.");
        await connection.ConnectAsync(address.Host, address.Port, token);
        return connection.GetStream();
    }

    public void Cut()
    {
        _isCut = true;
        Dispose();
    }

    /// <param name="after">How much longer the outage has lasted for the client.</param>
    public void Restore(TimeSpan after)
    {
        _clock.Skipped += (long)(after.TotalSeconds * _clock.TimestampFrequency);
        _isCut = false;
    }

    public void Dispose()
    {
        while (_connections.TryTake(out TcpClient? connection))
            connection.Dispose();
    }

    private sealed class SkippingClock : TimeProvider
    {
        public long Skipped { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + Skipped;
    }
}
