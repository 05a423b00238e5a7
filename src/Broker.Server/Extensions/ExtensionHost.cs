using Broker.Server.Admin;
using Broker.Server.Budgets;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Monitoring;
using Broker.Server.Network;
using Broker.Server.Network.Tunnels;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Access;
using Broker.Server.Services.Listings;

namespace Broker.Server.Extensions;

/// <summary>What a broker offers to an extension that serves clients.</summary>
internal sealed class ExtensionHost : ClusterHost
{
    /// <summary>Produces, fetches and acknowledges as a caller, on whichever broker leads.</summary>
    public required IRouter Router { get; init; }

    public required ConsumerRegistry Consumers { get; init; }

    /// <summary>Declares exchanges, queues and bindings.</summary>
    public required TopologyService Topology { get; init; }

    /// <summary>Publishes through exchanges, and consumes on channels.</summary>
    public MessageFlow Flow => LazyFlow.Value;

    /// <summary>The first use starts it.</summary>
    public required Lazy<MessageFlow> LazyFlow { get; init; }

    public required StoredState StoredState { get; init; }

    public required ListingSizes ListingSizes { get; init; }

    public required AdminService Admin { get; init; }

    public required Authorizer Authorizer { get; init; }

    public required AuditLog Audit { get; init; }

    /// <summary>The connection limits, TLS and SASL that are shared with the Kafka listeners.</summary>
    public required ClientResources Clients { get; init; }

    public required ISchemaLog SchemaLog { get; init; }

    public required SubjectGuard SubjectGuard { get; init; }

    public required ResourceAdmins Resources { get; init; }

    public required AclService AclService { get; init; }

    public required UserService UserService { get; init; }

    public required QuotaService QuotaService { get; init; }

    public required QuotaLimiter QuotaLimiter { get; init; }

    public required ClusterService ClusterService { get; init; }

    public required ShareGroupService ShareGroupService { get; init; }

    public required BrokerReports Reports { get; init; }

    public required ActivityReports Activity { get; init; }

    public required ClientTunnels Tunnels { get; init; }
}
