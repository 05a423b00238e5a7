using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Composes the <see cref="DiscardGate"/>, and keeps it up to date.</summary>
internal sealed class NodeDiscards
{
    private readonly ConfirmedImage _image;
    private readonly DiscardMonitor _monitor;
    private readonly TimeProvider _time;

    public NodeDiscards(
        NodeParts parts, NodeControl control, Func<PartitionId, Partition?> find, BrokerEnvironment environment)
    {
        _time = environment.Time;
        ILogger logger = environment.Loggers.CreateLogger(DiscardLog.Category);
        _image = new ConfirmedImage(control.Watch.BarrierAsync, _time);
        control.Client.Lease!.Renewed += _image.Extend;
        Gate = new DiscardGate(
            () => control.Watch.Image, control.LiveOptions, () => _image.IsCurrent, new DiscardLog(_time, logger),
            _time)
        {
            BytesAfterCopy = (id, origin) =>
                find(id) is { } partition ? CopiedRecords.BytesAfter(partition.Replica, origin) : 0,
        };
        _monitor = new DiscardMonitor(Gate, _time, logger);
        _monitor.Register(parts.Health, parts.Metrics.Meter);
    }

    public DiscardGate Gate { get; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _image.RenewAsync(cancellation);
            _monitor.Review();
            Gate.Log.FlushDue();
            await Task.Delay(ConfirmedImage.Interval, SharedTick.Of(_time), cancellation);
        }
    }
}
