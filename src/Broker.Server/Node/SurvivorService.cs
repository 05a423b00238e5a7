using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Partitions.Reading;
using Broker.Server.Recovery;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// Responds to <c>broker recover</c> from the start of the peer mesh on, with or without a quorum. An order that
/// changes the broker's state ends this run, and is carried out with the logs closed. Thread-safe.
/// </summary>
internal sealed class SurvivorService(
    BrokerOptions options, DataDirectory directory, LogResources logs, BrokerEnvironment environment) : IAsyncDisposable
{
    /// <summary>Held while an inventory is read.</summary>
    private readonly Turns _reading = new(1);

    /// <summary>The logs cannot change until they are reserved, and opening all of them is slow.</summary>
    private Dictionary<PartitionId, ReplicaPosition>? _closedLogs;
    private bool _areLogsReserved;
    private bool _isDisposed;

    /// <summary>Returns the log of a running replica, or null.</summary>
    public required Func<PartitionId, PartitionLog?> FindLog { get; init; }

    /// <inheritdoc cref="SurvivorReport.Obstacle"/>
    public required Func<string?> Obstacle { get; init; }

    /// <summary>Call before the mesh starts.</summary>
    /// <param name="fail">Gets a refusal with <see cref="Ordered"/>.</param>
    public void Serve(NodePeers peers, StartupRecovery recovery, Action<Exception> fail) =>
        peers.Mesh.Serve(SurvivorReport.Call, async ValueTask<SurvivorReport> (_, order, cancellation) =>
        {
            // The caller is the reader of a peer connection.
            await Task.Yield();
            var report = new SurvivorReport(options.Id, recovery.State, Obstacle()) { Notes = recovery.Notes };
            if (report.State.IsChangedBy(order))
                fail(new RefusedByClusterException("Restarting for 'broker recover'.", new Ordered(order)));
            return order.Step == RecoveryStep.ReadInventory
                ? await AddInventoryAsync(report, peers, cancellation)
                : report;
        });

    /// <summary>Call before anything else opens a log. From then on, an inventory opens none.</summary>
    public async Task ReserveLogsAsync(CancellationToken cancellation)
    {
        await _reading.EnterAsync(cancellation);
        (_areLogsReserved, _closedLogs) = (true, null);
        _reading.Leave();
    }

    /// <summary>Waits for the inventory that is being read.</summary>
    public async ValueTask DisposeAsync()
    {
        await _reading.EnterAsync(CancellationToken.None);
        _isDisposed = true;
        _reading.Leave();
    }

    private async Task<SurvivorReport> AddInventoryAsync(
        SurvivorReport report, NodePeers peers, CancellationToken cancellation)
    {
        await _reading.EnterAsync(cancellation);
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            using var disk = new DiskReads(environment.Scheduler, 1, "inventory");
            report = await disk.RunAsync(
                () => SurvivingMetadata.AddInventory(report, ReadPositions(), options, directory, environment));
        }
        finally
        {
            _reading.Leave();
        }

        // A broker that has joined while this one was down is known only by its connection.
        BrokerId[] callers = [.. peers.Mesh.Callers.Select(peer => peer.Broker)];
        Array.ForEach(callers, peers.Require);
        return report with
        {
            Connected = [.. peers.Addresses.Select(peer => peer.Broker).Where(peers.HasSession).Union(callers)],
            Addresses = [.. peers.Addresses, .. report.Addresses],
        };
    }

    private Dictionary<PartitionId, ReplicaPosition> ReadPositions() => _areLogsReserved
        ? directory.Partitions().ToDictionary(id => id, id => FindLog(id) is { } log
            ? new ReplicaPosition(log.LastTerm, log.LastIndex, log.LastTerm)
            : SurvivorReport.Unopened)
        : _closedLogs ??= new SurvivingReplicas(directory, logs).Positions(options.Id);

    /// <summary>Marks the refusal after which the broker carries out an order, and restarts.</summary>
    internal sealed class Ordered(RecoveryOrder order) : Exception
    {
        public RecoveryOrder Order => order;
    }
}
