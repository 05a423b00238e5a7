using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Admin;
using Broker.Server.Services.Admin.Checks;
using Broker.Server.Services.Admin.Queues;

namespace Broker.Server.Node;

/// <summary>The list of all admin operations. One that is not listed here is not served.</summary>
internal static class AdminTable
{
    public static void Start(NodeServices services, NodeControl control, Router router, NodeWork work)
    {
        AddQueues(services, control, router, work);
        AddChecks(services, control, router);
        AddDrains(services, control);
        services.Admin.Open();
    }

    private static void AddQueues(NodeServices services, NodeControl control, Router router, NodeWork work)
    {
        (IClusterView cluster, Authorizer authorizer) = (services.Cluster, services.Authorizer);
        (TopicService topics, AuditLog audit) = (services.TopicService, services.Audit);
        QueueRequests groups = new(router.Requests);
        QueueChanges changes = new(cluster, control.Client, services.LiveOptions, services.Ids, audit);
        QueueContents contents = new(cluster, services.ShareStates!, router.Subscriptions, groups, router);
        QueueDeleter deleter = new(cluster, changes, contents, router.Subscriptions, groups, topics, authorizer, audit);
        QueueCreator creator = new(
            cluster, changes, deleter, groups, topics, services.ConfigAlteration, services.LiveOptions, authorizer,
            audit);
        LogRequests logs = new(router.Requests, router.Leaders);
        DeadLetterSpace space = new(cluster, services.ShareStates!, groups, logs, authorizer);
        Redriver redriver =
            new(cluster, router, groups, space, services.LiveOptions, services.Ids, authorizer, audit, services.Time);
        services.Admin.Add(QueueOperations.Create, creator.CreateAsync);
        services.Admin.Add(QueueOperations.ApplySafeDefaults, creator.ApplySafeDefaultsAsync);
        services.Admin.Add(QueueOperations.Delete, deleter.DeleteAsync);
        services.Admin.Add(QueueOperations.Redrive, redriver.StepAsync);
        services.Admin.Add(QueueOperations.RedriveRecord, redriver.CopyAsync);
        QueueInspector inspector = new(cluster, router.Receivers, contents, services.LiveOptions, authorizer);
        services.Admin.Add(QueueOperations.DescribeUsage, inspector.DescribeAsync);

        AbandonedDeletions abandoned = new(cluster, control.Watch, deleter, services.Time);
        abandoned.Register(services.Health);
        work.Add(abandoned.RunAsync);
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

    private static void AddChecks(NodeServices services, NodeControl control, Router router)
    {
        var inspection = new ClusterInspection(
            services.Cluster, router.Inspector, services.ClusterService, services.Authorizer, services.Time);
        HealthCheck health =
            new(services.Cluster, inspection, control.Probe, control.Unreplicated, services.Authorizer);
        var stop = new StopCheck(services.Cluster, inspection, services.LiveOptions, services.Authorizer);
        services.Admin.Add(HealthOperations.Check, health.RunAsync);
        services.Admin.Add(HealthOperations.CanStop, stop.RunAsync);
        services.Admin.Add(HealthOperations.DescribeLinks, inspection.DescribeLinksAsync);
        services.Admin.Add(HealthOperations.DescribeReplicas, inspection.DescribeReplicasAsync);
    }
}
