using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.SchemaRegistry;
using Broker.Server;
using Broker.Server.Network;

namespace Broker.Cli.Commands.Dev;

/// <summary>The schema registry listeners of a development cluster. A busy port is replaced by a free one.</summary>
/// <param name="isReserved">Whether another listener of the cluster, which may bind later, needs a port.</param>
internal sealed class DevSchemaRegistry(int firstPort, Func<int, bool> isReserved)
{
    private readonly ConcurrentDictionary<int, int> _ports = [];

    public BrokerEnvironment Configure(int broker, BrokerEnvironment environment) =>
        environment.WithSchemaRegistry(free => Listen(broker, free));

    private Socket Listen(int broker, HostAndPort free)
    {
        // A restarted broker keeps the address that was shown.
        int port = _ports.TryGetValue(broker, out int earlier) ? earlier
            : firstPort == 0 ? free.Port
            : Math.Min(firstPort + broker - 1, ushort.MaxValue);
        Socket? socket = port != 0 && isReserved(port) ? null : TryListen(free with { Port = port });
        if (socket is null)
        {
            socket = SchemaRegistryEnvironment.Listen(free);
            Console.Error.WriteLine($"broker: warning: port {port} is busy, so broker {broker} serves the schema "
                + $"registry at {socket.LocalEndPoint}.");
        }

        _ports[broker] = ((IPEndPoint)socket.LocalEndPoint!).Port;
        return socket;
    }

    private static Socket? TryListen(HostAndPort address)
    {
        try
        {
            return SchemaRegistryEnvironment.Listen(address);
        }
        catch (ListenerException)
        {
            return null;
        }
    }
}
