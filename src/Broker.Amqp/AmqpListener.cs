using System.Collections.Concurrent;
using Broker.Amqp.Connections;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Health;
using Broker.Server.Network;
using Broker.Server.Network.Secure;
using Broker.Storage;

namespace Broker.Amqp;

/// <summary>Accepts AMQP clients within the connection limits and quotas that they share with Kafka clients.</summary>
internal sealed class AmqpListener(IClientListener listener, ExtensionHost host)
{
    private static readonly TimeSpan ShutdownGrace = TimeSpan.FromSeconds(3);

    private readonly ClientResources _clients = host.Clients;
    private readonly ConcurrentDictionary<ConnectionHost, bool> _connections = [];

    /// <summary>Serves until the token is cancelled. Sends and settlements in flight then get time to finish.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        AmqpServices services = CreateServices();
        Observe(services);
        AmqpLog.Listening(services.Logger, listener.BoundAddress);

        // A refusal gets no open frame: on that, Qpid Proton starts again at the first of its addresses.
        AcceptLoop loop = new(AmqpSettings.Listener, listener, _clients) { IsRefusing = services.IsInMinority };
        await loop.RunAsync((socket, delay) => RunQueueContext.Start(() => ServeAsync(socket, delay, services)), stop);

        ConnectionHost[] open = [.. _connections.Keys];
        Array.ForEach(open, connection => connection.Shutdown());
        await Waiting.AllAsync(open.Select(connection => connection.Completion))
            .WithinAsync(ShutdownGrace, services.Time, CancellationToken.None);
        Array.ForEach(open, connection => connection.Abort());
    }

    private AmqpServices CreateServices()
    {
        ResourceLimits limits = _clients.Options.Resources;
        return new(host.Router, host.Consumers, _clients.Time, host.Context.Loggers.CreateLogger("Broker.Amqp"))
        {
            Security = _clients.Security.GetValueOrDefault(AmqpSettings.Listener),
            Topology = host.Topology,
            Flow = host.Flow,
            Image = () => host.Cluster.Image,
            MaxMessageBytes = HeapShare.AmqpMessage.Of(limits, _clients.Options.Amqp.MaxMessageBytes),
            MaxBodyBytes = HeapShare.AmqpMessage.Of(limits, _clients.Options.Amqp.MaxBodyBytes),
            ReportedVersion = _clients.Options.Amqp.ReportedVersion,
            IdleTimeout = _clients.Options.Amqp.IdleTimeout,
            StallTimeout = _clients.Options.Connections.StallTime,
            IsInMinority = () => host.Cluster.IsInMinority,
            Transit = HeapShare.AmqpTransit.NewBudget(limits),
            State = HeapShare.AmqpState.NewBudget(limits),
        };
    }

    private void Observe(AmqpServices services)
    {
        AmqpCounts counts = services.Counts;
        (string Name, MemoryBudget Budget)[] budgets = [("transit", services.Transit), ("state", services.State)];
        host.Meter.Gauge("broker.amqp.connections", null, "Open AMQP connections.", () => counts.Connections);
        host.Meter.Gauge("broker.amqp.links", null, "Attached AMQP links.", () => counts.Links);
        host.Meter.Gauge("broker.amqp.channels", null, "Open AMQP 0-9-1 channels.", () => counts.Channels);
        host.Meter.Counters(
            "broker.amqp.messages", null, "AMQP messages that were accepted, rejected or delivered.",
            () => host.Meter.By(
                "result",
                [("accepted", counts.Accepted), ("rejected", counts.Rejected), ("delivered", counts.Delivered)]));
        host.Meter.Counter("broker.amqp.errors", "AMQP links and connections that failed.", () => counts.Faults);
        host.Meter.Gauges(
            "broker.amqp.memory.used", "By", "Memory in use, by AMQP budget.",
            () => host.Meter.By("budget", budgets.Select(each => (each.Name, each.Budget.Used))));
        host.Meter.Gauges(
            "broker.amqp.memory.limit", "By", "Size of each AMQP budget.",
            () => host.Meter.By("budget", budgets.Select(each => (each.Name, each.Budget.Capacity))));
        host.Health.AddOwn("budget_nearly_used", Severity.Warning, () => services.State.Used < services.State.Capacity
            ? null
            : "new AMQP connections, links and transactions are refused; close unused ones or add memory");
    }

    private async Task ServeAsync(IClientTransport socket, TimeSpan delay, AmqpServices services)
    {
        using IClientTransport transport =
            services.Security is { Tls: not null } security ? new TlsTransport(socket, security) : socket;
        var connection = new ConnectionHost(transport, services);
        _connections[connection] = true;
        await Task.Delay(delay, services.Time);

        // Listed before it starts, so that a client always finds its own open connection.
        using (_clients.Open.Add(new ListedConnection(connection)))
        {
            connection.Start();
            await connection.Completion;
        }

        _connections.TryRemove(connection, out _);
        _clients.Counts.Leave(socket.RemoteAddress, AmqpSettings.Listener);
    }
}
