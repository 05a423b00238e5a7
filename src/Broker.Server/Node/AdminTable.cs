using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Connections;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Replicas;
using Broker.Protocol.Admin.Replies;
using Broker.Protocol.Admin.Restoring;
using Broker.Protocol.Admin.Teams;
using Broker.Protocol.Admin.Tracing;
using Broker.Replication;
using Broker.Server.Admin;
using Broker.Server.Admin.Checks;
using Broker.Server.Admin.Protecting;
using Broker.Server.Admin.Restoring;
using Broker.Server.Admin.Tracing;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Admin;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Monitoring;
using Broker.Server.Queues;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Node;

/// <summary>The list of all admin operations. One that is not listed here is not served.</summary>
internal static class AdminTable
{
    public static TopologyService Start(
        NodeServices services, NodeControl control, Router router, ConsumerRegistry consumers,
        DeletionCheck check, NodeParts parts, BrokerReports reports, NodeWork work)
    {
        QueueNames names = new(services.Cluster, router.Subscriptions, services.Authorizer);
        QueueChanges changes = new(
            services.Cluster, control.Client, services.LiveOptions, services.Ids, services.Authorizer, services.Audit);
        QueueDeleter deleter = AddQueues(services, control, router, consumers, names, changes, check, parts, work);
        AddRestores(services, control, router, parts.Extensions, changes, deleter, reports, work);
        StallAdmin stalls = new(services.Cluster, names, consumers, services.Authorizer, services.Audit);
        services.Admin.Add(QueueOperations.Release, stalls.ReleaseAsync);
        AddBackups(services, parts.Extensions);
        AddChecks(services, control, router, parts.Peers.Mesh);
        AddCopies(services, control, router);
        AddDrains(services, control);
        AddTeams(services, control);
        AddReplication(services, control);
        AddConnections(services, parts);
        return AddExchanges(services, control, router, consumers, changes, deleter, parts, work);
    }

    /// <summary>Adds the operations that need the message flow, and begins to serve all of them.</summary>
    public static void Open(
        NodeServices services, TopologyService topology, Lazy<MessageFlow> flow, ConsumerRegistry consumers)
    {
        MessagePublisher publisher = new(topology, flow, consumers, services.Authorizer, services.Time);
        services.Admin.Add(ExchangeOperations.Route, publisher.RouteAsync);
        services.Admin.Add(ExchangeOperations.Publish, publisher.PublishAsync);
        services.Admin.Open();
    }

    /// <summary>Call before <see cref="Start"/>.</summary>
    public static void AddDiagnostics(NodeServices services, CrashReports crashes, MetricSnapshots metrics)
    {
        BrokerDiagnostics diagnostics = new(
            services.Cluster, services.LiveOptions.Own, services.Health, crashes, metrics, services.Authorizer,
            services.Time.GetUtcNow(), services.CheckNextStart);
        services.Admin.Add(HealthOperations.DescribeDiagnostics, diagnostics.DescribeAsync);
    }

    /// <summary>Returns the check that dry runs share with deletions, for <see cref="Start"/>.</summary>
    public static DeletionCheck AddProtections(
        NodeServices services, NodeControl control, Router router, ConsumerRegistry consumers, ITopicReaders readers)
    {
        ProtectionAdmin protections = new(services.Cluster, control.Client, services.Authorizer, services.Audit);
        services.Admin.Add(ProtectionOperations.List, protections.ListAsync);
        services.Admin.Add(ProtectionOperations.Add, protections.AddAsync);
        services.Admin.Add(ProtectionOperations.Remove, protections.RemoveAsync);
        GroupRequests groups = new(router.Requests, router.Leaders);
        QueueContents contents = new(services.ShareStates!, groups, router);
        DeletionCheck check = new(
            services.Cluster, contents, new(readers, contents), router.Subscriptions, groups, services.Authorizer,
            services.Time);
        ChangeReviewer reviewer = new(
            services.Cluster, new(readers, router.Subscriptions, consumers, check, services.Admin, services.Authorizer),
            services.LiveOptions, control.Reviews, services.Authorizer);
        services.Admin.Add(ProtectionOperations.Review, reviewer.ReviewAsync);
        return check;
    }

    /// <summary>Adds the operations on a queue's messages. Call before <see cref="Open"/>.</summary>
    public static void AddMessages(
        NodeServices services, Router router, QueueCatalog catalog, PeerMesh mesh, NodeQueues queues,
        Lazy<MessageFlow> flow)
    {
        QueueNames names = new(services.Cluster, router.Subscriptions, services.Authorizer);
        services.Admin.Add(QueueOperations.DescribeName, names.DescribeAsync);
        services.Admin.Add(QueueOperations.List, catalog.PageAsync);
        TransientReader transient = new(mesh, queues.Transient);
        transient.Serve();
        AddRedrives(services, router, names, AddJobs(services, router, names, transient), flow);
        RecordFates fates = new(
            services.Cluster, queues.Readers, services.ShareStates!, new(router.Requests, router.Leaders),
            services.Authorizer, services.Time);
        MessageTracer tracer =
            new(services.Cluster, router, names, transient, fates, services.Authorizer, services.Time);
        services.Admin.Add(TraceOperations.Trace, tracer.TraceAsync);
    }

    private static QueueDeleter AddQueues(
        NodeServices services, NodeControl control, Router router, ConsumerRegistry consumers, QueueNames names,
        QueueChanges changes, DeletionCheck check, NodeParts parts, NodeWork work)
    {
        (IClusterView cluster, Authorizer authorizer) = (services.Cluster, services.Authorizer);
        (TopicService topics, AuditLog audit) = (services.TopicService, services.Audit);
        GroupRequests groups = new(router.Requests, router.Leaders);
        QueueContents contents = new(services.ShareStates!, groups, router);
        ShareGroupRequests shares = new(router.Requests);
        QueueDeleter deleter = new(
            cluster, names, changes, check, contents, router.Subscriptions, shares, groups, topics,
            services.ProtectionGuard, authorizer, audit);
        QueueCreator creator = new(
            cluster, changes, deleter, shares, router.Subscriptions, topics, services.ConfigAlteration,
            services.QueueUses, authorizer, audit);
        services.Admin.Add(QueueOperations.Create, creator.CreateAsync);
        QueueConfigurer configurer = new(names, services.ConfigAlteration, authorizer);
        services.Admin.Add(QueueOperations.Configure, configurer.ConfigureAsync);
        services.Admin.Add(QueueOperations.ApplySafeDefaults, creator.ApplySafeDefaultsAsync);
        services.Admin.Add(QueueOperations.Delete, deleter.DeleteAsync);
        QueueInspector inspector = new(
            cluster, names, consumers, contents, services.LiveOptions, services.QueueService.SoleConsumers,
            services.ShareStates!, authorizer);
        services.Admin.Add(QueueOperations.DescribeUsage, inspector.DescribeAsync);

        parts.Log.Subscribe(services.QueueUses);
        QueueExpiry expiry = new(
            cluster, control.Watch, services.QueueUses, consumers, services.ShareStates!, deleter, audit,
            services.Deletions!, services.Time, services.Loggers.CreateLogger("Broker.Groups"));
        expiry.Register(parts.Health);
        work.Add(expiry.RunAsync);
        AbandonedDeletions abandoned = new(cluster, control.Watch, deleter, services.Time);
        abandoned.Register(services.Health);
        work.Add(abandoned.RunAsync);
        return deleter;
    }

    private static TopologyService AddExchanges(
        NodeServices services, NodeControl control, Router router, ConsumerRegistry consumers, QueueChanges changes,
        QueueDeleter deleter, NodeParts parts, NodeWork work)
    {
        (IClusterView cluster, TimeProvider time) = (services.Cluster, services.Time);
        TopologyLog log = new(
            cluster, control.Client, control.Watch, control.Client.Lease!, control.Reviews, services.Authorizer,
            services.Audit, time);
        TopologyAccess access = new(services.Authorizer);
        ReplicatedQueues replicated = new(
            log, access, changes, deleter, new(router.Requests), router.Subscriptions, services.TopicService,
            consumers, services.ShareStates!, time);
        QueueRemover cleanup =
            new(log, replicated, CallContext.OfBroker(cluster.Self, work.Stopping), parts.Identity.Process, time);
        cleanup.Register(services.Health);
        QueueDeclarer queues =
            new(cluster, control.Watch, log, access, replicated, cleanup, parts.Identity.Process, services.Ids, time);
        TopologyService topology = new(log, access, queues, cleanup);
        services.ExchangeTraffic.Serve(parts.Peers.Mesh);
        DefinitionListing listing = new(
            log, services.Authorizer, services.LiveOptions,
            token => services.ExchangeTraffic.SurveyAsync(cluster, parts.Peers.Mesh, token));
        services.Admin.Add(ExchangeOperations.List, listing.ListAsync);
        new ExchangeAdmin(topology, log, access, router.Leaders).AddTo(services.Admin);
        ReplyQueues replies = new(services.Admin, log, services.Authorizer);
        services.Admin.Add(ReplyOperations.Open, replies.OpenAsync);
        services.Admin.Add(ReplyOperations.Close, replies.CloseAsync);
        QueueDirectory directory = new(router.Leaders, consumers, topology, services.ConfigAlteration, services.Admin);
        services.Admin.Add(ReplyOperations.Send, new ReplySender(router, topology, directory, time).SendAsync);
        return topology;
    }

    private static JobBrowser AddJobs(NodeServices services, Router router, QueueNames names, TransientReader transient)
    {
        JobTopics topics = new(services.Cluster, router.Subscriptions, services.Authorizer);
        JobPurger purger = new(
            names, topics, services.ShareGroupService, services.ShareStates!, router.Leaders, services.Audit);
        QueueTrimmer trimmer = new(names, services.ShareStates!, services.Authorizer, services.Audit);
        services.Admin.Add(QueueOperations.Trim, trimmer.TrimAsync);
        JobBrowser browser = new(
            services.Cluster, names, topics, router, services.ShareStates!, transient, services.QueueUses,
            services.Options.Groups.Share, services.Time);
        services.Admin.Add(QueueOperations.Purge, purger.PurgeAsync);
        services.Admin.Add(QueueOperations.Peek, browser.PeekAsync);
        return browser;
    }

    private static void AddRedrives(
        NodeServices services, Router router, QueueNames names, JobBrowser browser, Lazy<MessageFlow> flow)
    {
        (IClusterView cluster, Authorizer authorizer) = (services.Cluster, services.Authorizer);
        GroupRequests groups = new(router.Requests, router.Leaders);
        QueueContents contents = new(services.ShareStates!, groups, router);
        LogRequests logs = new(router.Requests, router.Leaders);
        DeadLetterSpace space = new(cluster, services.ShareStates!, groups, logs, authorizer);
        RedriveCapacity capacity = new(cluster, flow);
        RedriveRoutes routes = new(cluster, names, new(cluster, names, authorizer), authorizer);
        TopicLetters topics = new(
            cluster, router, groups, new(router.Requests), contents, space, capacity, services.LiveOptions,
            services.Ids, services.Audit, services.Time);
        QueueLetters queues = new(cluster, router, browser, capacity, services.Audit, services.Time);
        Redriver redriver = new(router, routes, topics, queues, services.Audit, services.Time);
        services.Admin.Add(QueueOperations.Redrive, redriver.StepAsync);
        services.Admin.Add(QueueOperations.RedriveRecord, redriver.CopyAsync);
    }

    private static void AddRestores(
        NodeServices services, NodeControl control, Router router, NodeExtensions extensions, QueueChanges changes,
        QueueDeleter deleter, BrokerReports reports, NodeWork work)
    {
        (IClusterView cluster, Authorizer authorizer) = (services.Cluster, services.Authorizer);
        IBackupCatalog? backups = extensions.Find<IBackups>()?.Catalog;
        TopicRestorer restorer = new(
            cluster, backups, changes, PrepareQueueAsync, services.TopicService, services.LiveOptions, services.Ids,
            authorizer, reports, control.Teams, extensions.Find<ISchemaRegistry>(), services.Time);
        RunningRestores running = new(
            cluster, control.Watch, backups, changes, new(router.Requests, router.Leaders), authorizer, services.Time);
        services.Admin.Add(RestoreOperations.Plan, restorer.PlanAsync);
        services.Admin.Add(RestoreOperations.Start, restorer.StartAsync);
        services.Admin.Add(RestoreOperations.List, running.ListAsync);
        if (backups is not null || !cluster.Image.TopicRestores.IsEmpty)
        {
            running.Register(services.Health);
            work.Add(running.RunAsync);
        }

        async Task PrepareQueueAsync(CallContext call, string name)
        {
            await deleter.FinishAsync(call, name);
            await new ShareGroupRequests(router.Requests).CreateAsync(call, name);
        }
    }

    private static void AddBackups(NodeServices services, NodeExtensions extensions)
    {
        BackupAdmin backups =
            new(extensions.Find<IBackups>()?.Points, services.Authorizer, services.Audit, services.Time);
        services.Admin.Add(BackupOperations.List, backups.ListAsync);
        services.Admin.Add(BackupOperations.Create, backups.CreateAsync);
        services.Admin.Add(BackupOperations.Pin, backups.PinAsync);
    }

    private static void AddCopies(NodeServices services, NodeControl control, Router router)
    {
        CopyAdmin copies = new(
            services.Cluster, control.Client, new(router.Requests, router.Leaders), services.Authorizer,
            services.Audit, services.LiveOptions, services.Time);
        services.Admin.Add(CopyOperations.List, copies.ListAsync);
        services.Admin.Add(CopyOperations.Change, copies.ChangeAsync);
        services.CopyService.Register(services.Health);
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

    private static void AddReplication(NodeServices services, NodeControl control)
    {
        ReplicationAdmin replication = new(
            services.Cluster, services.ReassignmentService, control.Probe, services.LiveOptions, services.Authorizer,
            services.Audit);
        services.Admin.Add(ReplicationOperations.Set, replication.SetAsync);
        services.Admin.Add(ReplicationOperations.Describe, replication.DescribeAsync);
    }

    private static void AddConnections(NodeServices services, NodeParts parts)
    {
        ConnectionAdmin connections = new(
            services.Cluster, parts.Peers.Mesh, parts.Listeners.Clients!.Open, services.Authorizer, services.Audit);
        connections.Serve();
        services.Admin.Add(ConnectionOperations.List, connections.ListAsync);
        services.Admin.Add(ConnectionOperations.Close, connections.CloseAsync);
    }

    private static void AddTeams(NodeServices services, NodeControl control)
    {
        TeamAdmin teams = new(services.Cluster, control.Client, control.Teams, services.Authorizer, services.Audit);
        services.Admin.Add(TeamOperations.List, teams.ListAsync);
        services.Admin.Add(TeamOperations.Set, teams.SetAsync);
        services.Admin.Add(TeamOperations.Remove, teams.RemoveAsync);
    }

    private static void AddChecks(NodeServices services, NodeControl control, Router router, PeerMesh mesh)
    {
        var inspection = new ClusterInspection(
            services.Cluster, router.Inspector, services.ClusterService, services.Authorizer, services.Time);
        HealthCheck health = new(services.Cluster, inspection, control.Probe, services.Authorizer);
        StartObstacles starts = new(mesh, services.CheckNextStart);
        starts.Serve();
        var stop = new StopCheck(services.Cluster, inspection, starts, services.LiveOptions, services.Authorizer);
        services.Admin.Add(HealthOperations.Check, health.RunAsync);
        services.Admin.Add(HealthOperations.CanStop, stop.RunAsync);
        services.Admin.Add(HealthOperations.DescribeLinks, inspection.DescribeLinksAsync);
        services.Admin.Add(HealthOperations.DescribeReplicas, inspection.DescribeReplicasAsync);
        ConfirmationCheck confirmations = new(services.Cluster, control.Client.Lease!);
        services.Admin.Add(HealthOperations.ListUnconfirmedBrokers, confirmations.RunAsync);
    }
}
