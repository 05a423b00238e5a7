using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Routing.Schemas;

/// <summary>The schema registry of one run of a broker. It is created first, and binds its address at once.</summary>
internal interface ISchemaRegistry : IDisposable
{
    /// <summary>Where clients reach the REST API; null without a listener.</summary>
    Uri? Url { get; }

    /// <summary>Called once, when the broker can route. Until then the REST API responds with 503.</summary>
    ISchemaValidator Start(SchemaRegistryHost host);

    /// <summary>Lets the requests in progress finish, and closes the listener. Validation continues.</summary>
    Task StopListeningAsync();
}

/// <summary>What a running broker provides to its schema registry.</summary>
/// <param name="Options">The effective config, which can change.</param>
internal sealed record SchemaRegistryHost(
    ISchemaLog Log,
    Authorizer Authorizer,
    AuditLog Audit,
    BrokerMeter Meter,
    HealthConditions Health,
    IScheduler Scheduler,
    Func<BrokerOptions> Options);
