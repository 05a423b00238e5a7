using System.Net.Sockets;
using Broker.Model;
using Broker.Replication;
using Broker.Server;
using Broker.Server.Extensions;
using Broker.Server.Network;
using Microsoft.AspNetCore.Http;

namespace Broker.SchemaRegistry;

/// <summary>Adds the schema registry to an embedded broker.</summary>
public static class SchemaRegistryEnvironment
{
    /// <summary>
    /// Returns an environment whose broker validates schemas, and serves the REST API at <c>schema.registry.bind</c> if
    /// that is set.
    /// </summary>
    public static BrokerEnvironment WithSchemaRegistry(this BrokerEnvironment environment) =>
        environment.WithSchemaRegistry(Listen);

    /// <summary>The same, with the caller's own way to open the socket.</summary>
    /// <param name="listen">Receives the configured address. The broker owns the listening socket it returns.</param>
    public static BrokerEnvironment WithSchemaRegistry(
        this BrokerEnvironment environment, Func<HostAndPort, Socket> listen) =>
        environment.WithSchemaRegistry(listen, handler => handler);

    /// <param name="wrap">Lets a test delay requests.</param>
    internal static BrokerEnvironment WithSchemaRegistry(
        this BrokerEnvironment environment, Func<HostAndPort, Socket> listen,
        Func<RequestDelegate, RequestDelegate> wrap) => environment.WithExtension(
            ExtensionId.SchemaRegistry,
            context => new BrokerRegistry(
                context.Options, context.Security, context.Loggers,
                context.Options.SchemaRegistry.Bind is { } bind ? listen(bind) : null, wrap));

    /// <summary>Opens a listening socket as the registry does by default.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    internal static Socket Listen(HostAndPort bind)
    {
        Socket? socket = null;
        try
        {
            socket = ListenSockets.Bind(bind);
            socket.Listen();
            return socket;
        }
        catch (SocketException refused)
        {
            socket?.Dispose();
            throw new ListenerException(
                $"schema.registry.bind: cannot bind {bind}: {ListenSockets.Explain(refused)}.", refused);
        }
    }
}
