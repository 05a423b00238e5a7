using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Broker.Server.Security;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Extensions;

/// <summary>What an extension can use before the broker has joined the cluster.</summary>
/// <param name="Options">The static config, with its derived defaults.</param>
/// <param name="Time">The cluster's clock.</param>
/// <param name="Random">Not thread-safe. Use it only during startup, to seed another generator.</param>
/// <param name="Listen">Binds a listener, which the extension then owns.</param>
/// <param name="Security">Authenticates passwords and tokens, and has the TLS endpoint for HTTP.</param>
internal sealed record ExtensionContext(
    BrokerOptions Options,
    TimeProvider Time,
    IScheduler Scheduler,
    Random Random,
    ILoggerFactory Loggers,
    Func<ListenerOptions, IClientListener> Listen,
    HttpSecurity Security);
