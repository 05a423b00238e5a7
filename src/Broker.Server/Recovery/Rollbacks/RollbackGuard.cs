using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Health;
using Broker.Server.Partitions.Reading;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Recovery.Rollbacks;

/// <summary>
/// Keeps a broker from voting with a data directory that was restored from an older snapshot
/// (docs/design/durability.md). It records the directory's progress, shares it with the peers, and stores theirs.
/// </summary>
internal sealed partial class RollbackGuard
{
    /// <summary>Both bodies are an exported <see cref="HistoryTable"/>.</summary>
    public static readonly PeerCall<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Call = new(
        PeerMethods.DirectoryHistories, PeerCodec.Bytes, PeerCodec.Bytes)
    {
        Path = PeerCallPath.Direct,
    };

    private const string NoQuorum = "this broker's data directory is an older copy, so it has no vote until a majority "
        + "of the metadata voters readmits it. Start the other brokers. If half or more of the voters were restored, "
        + "start all brokers and run 'broker recover' on one of them";

    private const string Notice = "This broker started on an older copy of its data directory, and copies what it "
        + "lacks from the other replicas. Partitions without another replica have lost their newer records.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DialPoll = TimeSpan.FromMilliseconds(10);

    /// <summary>After this long a silent peer counts as down. The broker must still serve within 30 s.</summary>
    private static readonly TimeSpan MinSilence = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan NoticePeriod = TimeSpan.FromHours(1);

    private readonly PeerMesh _mesh;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly HistoryFile _file;
    private readonly RollbackDetector _detector;
    private readonly DiskReads _disk;
    private readonly Action<Exception> _fail;

    // Only the disk loop uses these.
    private HistoryTable _saved;
    private (long Written, long Metadata)? _recorded;

    /// <summary>Null until the broker serves.</summary>
    private volatile Sources? _sources;
    private volatile string? _awaited;

    /// <summary>Call before the mesh starts.</summary>
    /// <param name="fail">Gets a failed flush, or a refusal with <see cref="Detected"/>, which needs a reset.</param>
    public RollbackGuard(
        string root, PeerMesh mesh, DiskReads disk, HealthConditions health, BrokerEnvironment environment,
        Action<Exception> fail)
    {
        (_mesh, _time, _logger) = (mesh, environment.Time, environment.Loggers.CreateLogger("Broker.Recovery"));
        _file = new HistoryFile(environment.Files, root);

        // A recovery has settled whose data counts, and gives the cluster a new id.
        ClusterId cluster = mesh.Self.Cluster;
        _saved = _file.Read() is var read && read.Cluster == cluster ? read : new(cluster, HistoryTable.Empty.Brokers);
        _detector = new RollbackDetector(
            mesh.Self.Broker, HashOf(mesh.Self.Incarnation.Value), _saved, RolledBack, _logger)
        {
            ProcessOf = broker => mesh.SessionWith(broker) is { } peer
                ? (HashOf(peer.Incarnation.Value), HashOf(peer.Process.Value))
                : null,
        };
        (_disk, _fail) = (disk, fail);
        mesh.CompareHistories(_detector);
        mesh.Serve(Call, Respond);

        bool wasRolledBack = _saved.WasRolledBack;
        health.Add(
            "history_diverged", Severity.Failure, () => _detector.Conflict,
            (_, _) => Affected.Brokers(_detector.Refused));
        health.AddOwn("data_rolled_back", Severity.Warning, () =>
            wasRolledBack && _sources is { } own && _time.GetElapsedTime(own.Began) < NoticePeriod ? Notice : null);

        void RolledBack(BrokerId witness)
        {
            LogRolledBack(_logger, root, witness);
            var detected = new Detected([.. _detector!.Table.Brokers.Keys.Union([mesh.Self.Broker, witness])]);
            fail(new RefusedByClusterException($"Data directory {root} is an older copy.", detected));
        }
    }

    /// <summary>What may keep this broker from finding a metadata leader; null if nothing here does.</summary>
    public string? Obstacle => _detector.Conflict ?? _awaited ?? (_detector.Table.WasRolledBack ? NoQuorum : null);

    /// <inheritdoc cref="RollbackDetector.IsAlone"/>
    public bool IsAlone => _detector.IsAlone;

    /// <summary>peer.connect.timeout.ms</summary>
    public required TimeSpan ConnectTimeout { get; init; }

    /// <summary>
    /// Gives up all votes, so that the next start abstains everywhere. Deletes nothing. Call it with the logs closed.
    /// The history changes last, so an interrupted reset is detected and repeated.
    /// </summary>
    public static void Reset(DataDirectory directory, BrokerId self, Detected detected, BrokerEnvironment environment)
    {
        // The other one of two voters has every committed entry and must grant every vote, so the old log does no harm.
        // Without it, there would be no quorum to readmit this voter.
        bool isOneOfTwo = detected.Brokers.Length == 2
            && environment.MetadataStore?.Read(directory.MetadataPath).Voters is { } voters
            && voters.Order().SequenceEqual(detected.Brokers.Order());
        if (!isOneOfTwo && !DirectoryContents.IsDeleted(environment.Files, directory.MetadataPath))
            KeptDirectories.MoveDamaged(environment.Files, directory.MetadataPath);
        directory.BeginNewLife(environment.Random);
        var file = new HistoryFile(environment.Files, directory.Root);
        HistoryTable table = file.Read() is var read && read.Cluster == directory.Cluster ? read : HistoryTable.Empty;
        file.Write(new(directory.Cluster, table.Brokers.Remove(self)) { WasRolledBack = true, Forks = table.Forks });
    }

    /// <summary>
    /// Call before the metadata log opens, so that the peers are heard before any election. A silent peer may be the
    /// only one that has seen a later state of this directory, so only a refused connection ends the wait for it early.
    /// </summary>
    /// <param name="hasQuorum">Whether a peer knows a metadata leader, whose voters have waited already.</param>
    public async Task MeetPeersAsync(Func<Task<bool>> hasQuorum, CancellationToken stop)
    {
        long began = _time.GetTimestamp();
        TimeSpan limit = TimeSpan.FromTicks(Math.Max(MinSilence.Ticks, 3 * ConnectTimeout.Ticks));
        while (!_detector.Table.Brokers.IsEmpty && SilentPeers() is [_, ..] silent
            && _time.GetElapsedTime(began) < limit && (_mesh.IsDialing || !await hasQuorum()))
        {
            if (_awaited is null && _time.GetElapsedTime(began) > Interval)
            {
                _awaited = $"waiting up to {limit.TotalSeconds:0} s for the silent brokers {string.Join(", ", silent)}";
                LogWaiting(_logger, _awaited);
            }

            await Task.Delay(_mesh.IsDialing ? DialPoll : 10 * DialPoll, _time, stop);
        }

        // A connected peer may have met a silent one since the handshake. Once a leader is seen, a reset is too late.
        if (!_detector.Table.Brokers.IsEmpty && SilentPeers() is [_, ..])
            await ExchangeAsync(_detector.Table.Brokers.Keys.Where(_detector.HasMet)).OrCancelledAsync(stop);
        _awaited = null;
    }

    /// <inheritdoc cref="RollbackDetector.ObserveLeader"/>
    public void ObserveLeader(BrokerId leader)
    {
        if (leader != BrokerId.None)
            _detector.ObserveLeader();
    }

    /// <summary>Records this run. Call it once the broker is admitted, and before any replica opens.</summary>
    /// <param name="written">Changes whenever a replica writes.</param>
    public async Task BeginAsync(
        Func<ClusterImage> image, Func<long> written, bool isRegistered, CancellationToken stop)
    {
        // After this point a rollback splits the cluster, so a peer that is only slower than the quorum gets its turn.
        long began = _time.GetTimestamp();
        Task exchanged = ExchangeAsync(image().Brokers.Keys);
        while (_mesh.IsDialing && _time.GetElapsedTime(began) < ConnectTimeout)
            await Task.Delay(DialPoll, _time, stop);
        await exchanged.OrCancelledAsync(stop);

        if (!_detector.TryBeginServing(image().ClusterId, isRegistered))
            await Task.Delay(Timeout.InfiniteTimeSpan, _time, stop);
        _sources = new Sources(image, written, began);
        await RecordAsync().OrCancelledAsync(stop);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(Interval, SharedTick.Of(_time), stopping);
            await RecordAsync().OrCancelledAsync(stopping);
        }
    }

    /// <summary>Records the last changes in a controlled shutdown, without waiting long for a hung disk.</summary>
    public Task EndAsync() => RecordAsync().WithinAsync(2 * Interval, _time, CancellationToken.None);

    /// <summary>Stores what has changed, and then sends it to the peers. An idle cluster does neither.</summary>
    private async Task RecordAsync()
    {
        // A recorded run would turn a rollback into a divergence.
        if (_sources is not { } sources || _detector.IsAlone)
            return;

        ClusterImage image = sources.Image();
        if (await _disk.RunAsync(() => TrySave(image, sources.Written())))
            _ = ExchangeAsync(image.Brokers.Keys);
    }

    private BrokerId[] SilentPeers() =>
    [
        .. from peer in _detector.Table.Brokers.Keys.Union(_mesh.Topology.Links.Select(link => link.Peer))
           where peer != _mesh.Self.Broker && !_detector.HasMet(peer)
           where _mesh.Topology.LinkWith(peer) is not ({ HasStopped: true } or { IsRejected: true })
           select peer,
    ];

    private static uint HashOf(Guid id) => Crc32C.Compute(id.ToByteArray());

    private bool TrySave(ClusterImage image, long written)
    {
        _detector.Retain(image.Brokers.ContainsKey);
        (HistoryTable table, PeerIdentity self) = (_detector.Table, _mesh.Self);
        if (_recorded != (written, image.Index))
        {
            (uint incarnation, uint run) = (HashOf(self.Incarnation.Value), HashOf(self.Process.Value));
            DirectoryHistory? own = table.Brokers.GetValueOrDefault(self.Broker);
            own = own?.Incarnation == incarnation ? own.Advance(run) : new(incarnation, image.Index, 1, [new(run, 0)]);
            table = table.With(self.Broker, own);
        }
        else if (table.Brokers.SequenceEqual(_saved.Brokers) && table.Forks.SequenceEqual(_saved.Forks))
        {
            return false;
        }

        try
        {
            _file.Write(table);
        }
        catch (FlushFailedException failure)
        {
            // A controlled shutdown would observe the exception only after it has left the cluster.
            _fail(failure);
            throw;
        }
        catch (StorageException)
        {
            // The logs report a full or read-only disk. The next interval tries again.
            return false;
        }

        (_saved, _recorded) = (table, (written, image.Index));
        _detector.Publish(table.Brokers[self.Broker]);
        return true;
    }

    private Task ExchangeAsync(IEnumerable<BrokerId> peers) => Waiting.AllAsync([.. peers.Select(async peer =>
    {
        var reply = await _mesh.SendAsync(peer, Call, _detector.Export(peer), Interval, CancellationToken.None);
        if (reply.IsOk)
            Import(peer, reply.Value);
    })]);

    private ReadOnlyMemory<byte> Respond(BrokerId peer, ReadOnlyMemory<byte> table)
    {
        Import(peer, table);
        return _detector.Export(peer);
    }

    private void Import(BrokerId peer, ReadOnlyMemory<byte> table)
    {
        if (_detector.Import(peer, table) is not null)
            _mesh.Disconnect(peer);
    }

    [LoggerMessage(2340, LogLevel.Error,
        "Data directory {Directory} is older than the cluster has seen it, according to broker {Witness}. It was "
        + "probably restored from a snapshot. Restarting as a new incarnation, which abstains until it has caught up")]
    private static partial void LogRolledBack(ILogger logger, string directory, BrokerId witness);

    [LoggerMessage(2347, LogLevel.Information, "Checking the data directory for a rollback: {Step}.")]
    private static partial void LogWaiting(ILogger logger, string step);

    /// <summary>Marks the refusal that <see cref="Reset"/> and a restart resolve.</summary>
    internal sealed class Detected(BrokerId[] brokers) : Exception
    {
        /// <summary>The cluster's brokers, as far as this broker and its peers know.</summary>
        public BrokerId[] Brokers => brokers;
    }

    private sealed record Sources(Func<ClusterImage> Image, Func<long> Written, long Began);
}
