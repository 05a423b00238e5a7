using System.Collections.Concurrent;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Network;

namespace Broker.Cli.Commands.Dev;

/// <summary>The AMQP listeners of a development cluster. One whose port is busy takes a free port instead.</summary>
internal sealed class DevAmqp(int firstPort)
{
    private readonly ConcurrentDictionary<int, HostAndPort> _bound = [];

    public int PortOf(int broker) => _bound[broker].Port;

    public BrokerEnvironment Configure(int broker, BrokerEnvironment environment) => environment with
    {
        Listen = listener => listener.Name == "amqp"
            ? Listen(broker, listener, environment.Listen)
            : environment.Listen(listener),
    };

    private IClientListener Listen(int broker, ListenerOptions anyPort, Func<ListenerOptions, IClientListener> listen)
    {
        // A restarted broker keeps the address that was shown.
        int port = _bound.TryGetValue(broker, out HostAndPort earlier) ? earlier.Port
            : firstPort == 0 ? 0
            : Math.Min(firstPort + broker - 1, ushort.MaxValue);
        IClientListener listener;
        try
        {
            listener = listen(anyPort with { Bind = anyPort.Bind with { Port = port } });
        }
        catch (ListenerException)
        {
            listener = listen(anyPort);
            Console.Error.WriteLine(
                $"broker: warning: port {port} is busy, so broker {broker} serves AMQP at {listener.BoundAddress}.");
        }

        _bound[broker] = listener.BoundAddress;
        return listener;
    }
}
