using Broker.Server.Admin;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Extensions;
using Broker.Server.Monitoring;
using Broker.Server.Network.Tunnels;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;

namespace Broker.Server.Node;

/// <summary>Selects the components that extensions may use.</summary>
internal sealed class NodeHosts(NodeParts parts, NodeControl control, NodeReplicas replicas, NodeWork work)
{
    public StorageHost ForStorage() => new()
    {
        Context = parts.Extensions.Context,
        Cluster = control.View,
        LiveOptions = control.LiveOptions,
        Mesh = parts.Peers.Mesh,
        Health = parts.Health,
        Meter = parts.Metrics.Meter,
        Run = work.Add,
        Process = parts.Identity.Process,
        MetadataLog = parts.Log,
        Watch = control.Watch,
        Replicas = replicas.Host,
        Partitions = replicas.Partitions,
        Transactions = replicas.Transactions,
        Transfers = replicas.Leaders.Pause,
        Queues = replicas.Queues.Replicas,
        Reserve = parts.Storage.Resources.Reserve,
        KeepFrom = replicas.Retention.KeepFrom,
        Discards = replicas.Discards.Gate,
    };

    public ExtensionHost ForClients(
        NodeServices services, Router router, ConsumerRegistry consumers, ClientTunnels tunnels,
        BrokerReports reports, TopologyService topology, Lazy<MessageFlow> flow, ResourceAdmins resources,
        ActivityReports activity) => new()
        {
            Context = parts.Extensions.Context,
            Cluster = control.View,
            LiveOptions = control.LiveOptions,
            Mesh = parts.Peers.Mesh,
            Health = parts.Health,
            Meter = parts.Metrics.Meter,
            Run = work.Add,
            Router = router,
            Consumers = consumers,
            Topology = topology,
            LazyFlow = flow,
            StoredState = control.Budgets.Stored,
            ListingSizes = services.ListingSizes,
            Admin = services.Admin,
            Authorizer = services.Authorizer,
            Audit = services.Audit,
            Clients = parts.Listeners.Clients!,
            SchemaLog = new SchemaLog(router, services.CoordinatorTopics.Schemas),
            SubjectGuard = new(control.View, replicas.Queues.Readers, services.ProtectionGuard, services.Authorizer),
            Resources = resources,
            AclService = services.AclService,
            UserService = services.UserService,
            QuotaService = services.QuotaService,
            QuotaLimiter = services.QuotaLimiter,
            ClusterService = services.ClusterService,
            ShareGroupService = services.ShareGroupService,
            Reports = reports,
            Activity = activity,
            Tunnels = tunnels,
        };
}
