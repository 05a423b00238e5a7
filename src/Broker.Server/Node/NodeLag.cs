using Broker.Protocol.Admin.Lag;
using Broker.Server.Admin;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Builds what measures and reports the lag of groups and queues.</summary>
internal static partial class NodeLag
{
    private const int MaxPositions = 200_000;

    /// <summary>A lagging position takes about 200 bytes, so this is a fortieth of the heap.</summary>
    private const int HeapBytesPerPosition = 8192;

    /// <summary>Call it once clients are observed, and before admin operations are served.</summary>
    public static ActivityReports Start(
        NodeServices services, NodeParts parts, NodeControl control, NodeReplicas replicas, Router router,
        Action<Func<CancellationToken, Task>> run)
    {
        (var cluster, TimeProvider time) = (services.Cluster, services.Time);
        (BrokerMeter meter, int maxSeries) = (parts.Metrics.Meter, services.Options.Metrics.MaxSeries);
        OffsetRanges ranges = new(parts.Peers.Mesh, replicas.Partitions, time);
        ranges.Serve();
        ILogger logger = services.Loggers.CreateLogger("Broker.Groups");

        LogSampler logs = new(cluster, ranges, replicas.Discards.Gate);
        int maxPositions = (int)Math.Min(services.Options.Resources.HeapBytes / HeapBytesPerPosition, MaxPositions);
        HangingTransactions transactions =
            new(replicas.Partitions, () => control.LiveOptions.At(cluster.Image).Transactions.MaxTimeout);
        LagMonitor monitor = new(
            logs, new(cluster, replicas.Groups, logs, maxPositions, logger),
            new(cluster, replicas.Queues.Replicas, logs, replicas.Retention.KeepFrom, time), transactions, time);
        new LagMetrics(monitor, meter, maxSeries).Register();
        LagConditions.Register(parts.Health, () => monitor.Latest);
        transactions.Register(parts.Health);
        run(stopping => RepeatAsync(monitor.SampleAsync, time, logger, stopping));

        QueueContents contents = new(services.ShareStates!, new(router.Requests, router.Leaders), router);
        WaitingLetterGauge letters = new(cluster, replicas.Groups, ranges, contents, time);
        letters.Register(meter, maxSeries);
        run(stopping => RepeatAsync(letters.SampleAsync, time, logger, stopping));

        ActivityReports reports = parts.Metrics.ServeActivity(parts, control, replicas, monitor);
        services.Admin.Add(LagOperations.List, new LagAdmin(cluster, reports, services.Authorizer).ListAsync);
        return reports;
    }

    private static async Task RepeatAsync(
        Func<CancellationToken, Task> sample, TimeProvider time, ILogger logger, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(LagMonitor.Interval, SharedTick.Of(time));
        while (await timer.WaitForNextTickAsync(stopping))
        {
            try
            {
                await sample(stopping);
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                // A measurement changes no data, so its failure is no reason to end the broker.
                LogFailure(logger, failure);
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "Measuring the lag of groups and queues failed")]
    private static partial void LogFailure(ILogger logger, Exception failure);
}
