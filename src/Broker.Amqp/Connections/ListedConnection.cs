using Broker.Amqp.Rabbit;
using Broker.Protocol.Admin.Connections;
using Broker.Server.Configuration;
using Broker.Server.Monitoring.Connections;

namespace Broker.Amqp.Connections;

/// <summary>Shows a connection to operators. Any thread may use it.</summary>
internal sealed class ListedConnection(ConnectionHost host) : IOpenConnection
{
    public int ExclusiveQueues => host.Protocol is { IsOpen: true } open ? open.OwnedQueues : 0;

    public long LastActive => host.Stream.LastReceive;

    public ConnectionSummary Describe()
    {
        IProtocolConnection? open = host.Protocol is { IsOpen: true } protocol ? protocol : null;
        return new(
            AmqpSettings.Listener, host.Address, open is null ? null : $"{host.Principal}",
            ConnectionSummary.Shorten(open?.ClientName), open?.Software, RequestsInFlight: 0)
        {
            Protocol = host.Protocol is RabbitConnection ? ConnectionDescription.Amqp091 : ConnectionDescription.Amqp,
            Credential = host.Login?.Credential,
            VirtualHost = open is Connection { VirtualHost: { IsDefault: false } selected }
                ? selected.Name
                : (open as RabbitConnection)?.Messages.Topology.VirtualHost,
        };
    }

    public void Close() => host.ForceClose("An operator closed the connection.");
}
