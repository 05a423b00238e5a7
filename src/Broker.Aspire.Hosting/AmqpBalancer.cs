using System.Net;
using System.Net.Sockets;

namespace Broker.Aspire.Hosting;

/// <summary>
/// Forwards each connection to a broker that accepts it, as a load balancer does in production. A RabbitMQ URL names
/// only one host, and its client must be able to reconnect after any broker is killed.
/// </summary>
internal sealed class AmqpBalancer : IDisposable
{
    private static readonly TimeSpan AcceptRetryPause = TimeSpan.FromMilliseconds(100);

    private readonly TcpListener _listener = new(IPAddress.Parse(BrokerResource.Host), 0);
    private readonly int[] _ports;

    public AmqpBalancer(IEnumerable<BrokerResource> brokers)
    {
        _ports = [.. brokers.Select(broker => broker.Ports.Amqp)];
        _listener.Start();
        Url = $"amqp://{_listener.LocalEndpoint}";
    }

    public string Url { get; }

    public void Dispose() => _listener.Dispose();

    public async Task RunAsync(CancellationToken stop)
    {
        for (int first = 0; !stop.IsCancellationRequested; first = (first + 1) % _ports.Length)
        {
            try
            {
                _ = ForwardAsync(await _listener.AcceptTcpClientAsync(stop), first, stop);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // A client has reset its connection, or the process has run out of sockets.
                await Task.Delay(AcceptRetryPause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static async Task CopyAsync(TcpClient from, TcpClient to, CancellationToken stop)
    {
        to.NoDelay = true;
        await from.GetStream().CopyToAsync(to.GetStream(), stop);
    }

    private async Task ForwardAsync(TcpClient client, int first, CancellationToken stop)
    {
        using (client)
        {
            foreach (int port in _ports[first..].Concat(_ports[..first]))
            {
                using TcpClient broker = new(AddressFamily.InterNetwork);
                Task connected = broker.ConnectAsync(BrokerResource.Host, port, stop).AsTask();
                await connected.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!connected.IsCompletedSuccessfully)
                    continue;

                Task[] copies = [CopyAsync(client, broker, stop), CopyAsync(broker, client, stop)];
                await Task.WhenAny(copies);
                broker.Close();
                client.Close();
                await Task.WhenAll(copies).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return;
            }
        }
    }
}
