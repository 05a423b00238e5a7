using System.Buffers.Binary;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Partitions;
using Broker.Server.Transactions;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Registers the metrics of one run of a broker as its parts start.</summary>
internal sealed class NodeMetrics(BrokerOptions options, BrokerEnvironment environment) : IDisposable
{
    private readonly BrokerMeter _meter = new(environment.NewMeter("Broker.Node"), options.Id);
    private readonly TrafficHistory _history = new(environment.Time);
    private TopicTraffic? _traffic;

    public BrokerMeter Meter => _meter;

    /// <summary>These are served even while the broker waits for a metadata quorum.</summary>
    public void ObserveNode(BrokerNode node)
    {
        NodeDisk.Observe(node.Disk, _meter);
        if (environment.Scheduler is ThreadScheduler)
            LoopMetrics.Register(_meter, LoopUsage.OfProcess);
        _meter.Gauges(
            "broker.build.info", null, "Always 1; the label is the broker's version.",
            () => _meter.By("version", [(ProductVersion.Number, 1L)]));
        _meter.Gauge("broker.ready", null, "1 if the broker serves clients.", () => node.IsReady ? 1 : 0);
        _meter.Gauge("broker.caught.up", null, "1 if /health/ready passes.", () => node.IsCaughtUp ? 1 : 0);
        _meter.Gauge(
            "broker.replicas.catching.up", null, "Replicas that have not caught up since the broker started.",
            () => node.Readiness?.CatchingUp ?? 0);
        _meter.Gauge(
            "broker.metadata.leader", null, "1 if this broker is the metadata leader.",
            () => node.MetadataLeader == options.Id ? 1 : 0);
    }

    public void ObserveDiskUsage(DiskUsage usage)
    {
        _meter.Gauge(
            "broker.disk.free", "By", "Free space on the fullest file system of data.dir.",
            () => usage.Fullest.FreeBytes);
        _meter.Gauge(
            "broker.disk.capacity", "By", "Size of the fullest file system of data.dir.",
            () => usage.Fullest.TotalBytes);
    }

    public void ObserveHealth(HealthConditions health) => _meter.Gauges(
        "broker.health.condition", null, "1 while the condition holds on this broker.", () =>
        {
            HashSet<(string, Severity)> active = [.. health.Current().Select(each => (each.Kind, each.Severity))];
            return health.Kinds.Select(each => _meter.Measure(
                active.Contains(each) ? 1 : 0,
                new("condition", each.Kind),
                new("severity", each.Severity.ToString().ToLowerInvariant())));
        });

    public ClockMonitor ObserveClock(HealthConditions health, ILogger logger) => new(health, _meter, logger);

    public void ObservePeerPort(NodePeers peers, HealthConditions health, ILogger logger) =>
        PeerPortMonitor.Register(options, peers.Admission, health, _meter, logger);

    public void ObserveReplicas(NodeControl control, NodeReplicas replicas)
    {
        new QueueMetrics(replicas.Queues.Replicas, replicas.Queues.Resources.Traffic, _meter, options.Metrics.MaxSeries)
            .Register();
        new PartitionMetrics(control.View, replicas.Partitions, options.Metrics.MaxSeries).Register(_meter);
        _meter.Counter("broker.group.rebalances", "Group rebalances started.", () => replicas.Groups.Events.Rebalances);
        _meter.Counter(
            "broker.group.members.expired", "Group members removed after a timeout.",
            () => replicas.Groups.Events.ExpiredMembers);
        _meter.Gauge(
            "broker.transactions.open", null, "Open transactions that this broker coordinates.",
            () => TransactionAges(replicas.Transactions).Count());
        _meter.Gauge(
            "broker.transaction.oldest.age", "s", "Age of the oldest open transaction, or 0.",
            () => TransactionAges(replicas.Transactions).Append(0).Max());
    }

    public void ObserveClients(NodeParts parts, NodeServices services, ApiDispatcher dispatcher)
    {
        new StreamsGroupMonitor(services.Groups).Register(_meter, parts.Health);
        TopicTraffic traffic = _traffic = new TopicTraffic(
            options.Metrics.MaxSeries, topic => services.Cluster.Image.FindTopic(topic) is not null);
        traffic.Register(_meter);
        services.FetchService.Fetched += Fetched;
        services.QueueService.Fetched += Fetched;
        services.ProduceService.Appended += (topic, batch, latency) =>
        {
            int records = RecordCountOf(batch.Buffer.Span.Slice(batch.Start, batch.Length));
            traffic.Produced(topic, batch.Length, records);
            _history.Produced(batch.Length, records, latency);
        };

        _meter.Gauge(
            "broker.connections", null, "Open Kafka client connections.",
            () => parts.Listeners.Clients?.Counts.Total ?? 0);
        _meter.Gauge(
            "broker.connections.limit", null, "The effective max.connections.",
            () => (parts.Listeners.Clients?.Limits ?? options.Connections).MaxConnections);
        AccessMetrics.Register(_meter, services.QuotaLimiter.Throttling);
        ObserveMemory(parts, services.ResponseMemory.Budget, dispatcher.Buffers);

        void Fetched(string topic, long bytes)
        {
            traffic.Fetched(topic, bytes);
            _history.Fetched(bytes);
        }
    }

    public BrokerReports ServeReports(NodeParts parts, NodeControl control, HostedPartitions partitions)
    {
        var reports = new BrokerReports(parts.Peers.Mesh, Measure, control.Elections);
        reports.Serve();
        return reports;

        BrokerUsage Measure()
        {
            IReadOnlyList<Partition> hosted = partitions.All();
            return new BrokerUsage(
                partitions.Led().Count(),
                hosted.Count,
                parts.Listeners.Clients?.Counts.Total ?? 0,
                hosted.Sum(partition => partition.SizeInBytes),
                parts.Storage.Usage.LogCapacity,
                parts.Storage.Resources.Reserve.RoomForRecords,
                _history.Read());
        }
    }

    /// <summary>Call it once replicas and clients are observed, and clients are served.</summary>
    public ActivityReports ServeActivity(NodeParts parts, NodeControl control, NodeReplicas replicas, LagMonitor lags)
    {
        var topics = new TopicActivity(
            control.View, replicas.Partitions, new TopicRates(_traffic!, environment.Time), lags, replicas.Groups);
        var queues = new QueueActivity(_traffic!, replicas.Queues.Resources.Traffic, environment.Time);
        var reports = new ActivityReports(parts.Peers.Mesh, topics, queues, parts.Listeners.Clients!.Open.ListKafka);
        reports.Serve();
        return reports;
    }

    public void Dispose() => _meter.Dispose();

    private static int RecordCountOf(ReadOnlySpan<byte> batch) =>
        BinaryPrimitives.ReadInt32BigEndian(batch[RecordBatchLayout.RecordCount..]);

    private void ObserveMemory(NodeParts parts, MemoryBudget responses, MessageBuffers buffers)
    {
        TailCacheBudget cache = parts.Storage.Resources.TailCache;
        MemoryBudget readAhead = parts.Storage.Resources.ReadAhead.Budget;
        (string Name, long Limit, Func<long> Used)[] budgets =
        [
            ("requests", options.Requests.QueuedRequestBytes, () => parts.Listeners.Clients?.RequestMemory.Used ?? 0),
            ("responses", responses.Capacity, () => responses.Used),
            ("messages", buffers.Memory.Budget.Capacity, () => buffers.Memory.Budget.Used),
            ("listings", buffers.Listings.Capacity, () => buffers.Listings.Used),
            ("admin_listings", buffers.AdminListings.Capacity, () => buffers.AdminListings.Used),
            ("tail_cache", cache.Limit, () => cache.Used),
            ("read_ahead", readAhead.Capacity, () => readAhead.Used),
            ("heap", options.Resources.HeapBytes, () => GC.GetTotalMemory(forceFullCollection: false)),
        ];
        _meter.Gauges(
            "broker.memory.used", "By", "Memory in use, by budget.",
            () => _meter.By("budget", budgets.Select(budget => (budget.Name, budget.Used()))));
        _meter.Gauges(
            "broker.memory.limit", "By", "Size of each memory budget.",
            () => _meter.By("budget", budgets.Select(budget => (budget.Name, budget.Limit))));
    }

    // In seconds. A transaction blocks read_committed consumers until its markers are written.
    private IEnumerable<long> TransactionAges(TransactionCoordinators coordinators) =>
        from coordinator in coordinators.All()
        from state in coordinator.List().States
        where state.Status == TransactionStatus.Ongoing || state.IsEnding
        select (environment.Time.GetUtcNow().ToUnixTimeMilliseconds() - state.StartTime) / 1000;
}
