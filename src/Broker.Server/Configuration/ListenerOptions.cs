using Broker.Model;

namespace Broker.Server.Configuration;

/// <summary>One listener for Kafka clients: its name, bind address and advertised address.</summary>
public sealed record ListenerOptions(string Name, HostAndPort Bind, HostAndPort Advertised);
