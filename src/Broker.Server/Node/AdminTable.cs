using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Services.Admin;
using Broker.Server.Services.Admin.Checks;

namespace Broker.Server.Node;

/// <summary>The list of all admin operations. One that is not listed here is not served.</summary>
internal static class AdminTable
{
    public static void Start(NodeServices services, NodeControl control, Router router, NodeWork work)
    {
        AddChecks(services, router, control.Probe);
        AddDrains(services, control);
        services.Admin.Open();
    }

    private static void AddDrains(NodeServices services, NodeControl control)
    {
        var drains = new BrokerDrains(
            services.Cluster, control.Client, control.Probe, services.Voters, services.LiveOptions, services.Authorizer,
            services.Audit);
        services.Admin.Add(DrainOperations.Start, drains.StartAsync);
        services.Admin.Add(DrainOperations.Cancel, drains.CancelAsync);
        services.Admin.Add(DrainOperations.Describe, drains.DescribeAsync);
    }

    private static void AddChecks(NodeServices services, Router router, IBrokerProbe probe)
    {
        var inspection = new ClusterInspection(
            services.Cluster, router.Inspector, services.ClusterService, services.Authorizer, services.Time);
        var health = new HealthCheck(services.Cluster, inspection, probe, services.Authorizer);
        var stop = new StopCheck(services.Cluster, inspection, services.LiveOptions, services.Authorizer);
        services.Admin.Add(HealthOperations.Check, health.RunAsync);
        services.Admin.Add(HealthOperations.CanStop, stop.RunAsync);
        services.Admin.Add(HealthOperations.DescribeLinks, inspection.DescribeLinksAsync);
        services.Admin.Add(HealthOperations.DescribeReplicas, inspection.DescribeReplicasAsync);
    }
}
