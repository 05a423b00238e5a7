using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Teams;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Teams;

namespace Broker.Server.Monitoring.Teams;

/// <summary>
/// Measures the partitions of teams every second, and polls the other brokers for theirs
/// (docs/design/access-control.md). It wakes no Raft group, needs no metadata leader, and does nothing in a cluster
/// without teams. Thread-safe.
/// </summary>
internal sealed partial class TeamUsage : IDisposable
{
    public static readonly PeerCall<SizeRequest, SizeReport> Call = new(
        PeerMethods.TeamSizes,
        PeerCodec.Json(SizeJson.Default.SizeRequest),
        new(report => report.Encode(), SizeReport.Decode));

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    // The metadata log's thread takes only the timer's lock, so it never waits for a measurement.
    private readonly Lock _timerGate = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, (Guid Process, long Version, long Generation)> _received = [];
    private readonly IClusterView _cluster;
    private readonly Guid _process;
    private readonly PeerMesh _mesh;
    private readonly TimeProvider _time;
    private readonly SizeTable _table;
    private ITimer? _timer;
    private bool _isArmed;
    private bool _isDisposed;

    public TeamUsage(
        IClusterView cluster, ProcessIncarnation process, Func<PartitionId, Partition?> findLocal, PeerMesh mesh,
        TimeProvider time)
    {
        (_cluster, _process, _mesh, _time) = (cluster, process.Value, mesh, time);
        Bytes = new TeamBytes(() => cluster.Image);
        _table = new SizeTable(Bytes, id => SizeOf(findLocal(id)));
        mesh.Serve(Call, Report);
    }

    public TeamBytes Bytes { get; }

    public void MetadataChanged() => Arm(TimeSpan.Zero);

    /// <summary>Has all reachable brokers measure now. The others' partitions keep their last known sizes.</summary>
    public async Task RefreshAsync()
    {
        if (!_cluster.Image.Teams.IsEmpty)
            await Waiting.AllAsync(Refresh(measures: true));
    }

    public long BytesOf(TopicId topic)
    {
        lock (_gate)
            return _table.BytesOf(topic);
    }

    /// <param name="teams">The bytes of a team that does not exist include only topics of other teams.</param>
    public TeamStatus[] Describe(IEnumerable<Team> teams)
    {
        ClusterImage image = _cluster.Image;
        return
        [
            .. from team in teams
               let topics = image.TopicsOf(team).Select(name => image.Topics[name]).ToArray()
               select new TeamStatus(
                   new(team.Prefix)
                   {
                       MaxPartitions = team.MaxPartitions,
                       MaxBytes = team.MaxBytes,
                       MinReplicationFactor = team.MinReplicationFactor,
                       AllowRestore = team.AllowRestore,
                   },
                   topics.Length,
                   topics.Sum(topic => topic.Partitions.Count),
                   topics.Sum(topic => BytesOf(topic.Id)),
                   topics.Count(topic => InternalTopics.FewestReplicas(topic) < team.MinReplicationFactor)),
        ];
    }

    public long RefusalsOf(Team team) => Bytes.Of(team).Refusals;

    public void Dispose()
    {
        lock (_timerGate)
            _isDisposed = true;
        _timer?.Dispose();
    }

    private static PartitionSize? SizeOf(Partition? partition) => partition is { IsAttached: true, Status: { } status }
        ? new PartitionSize(
            partition.Id,
            status.IsLeaderReady ? status.Term.Value : -1,
            partition.Replica.BytesFrom(partition.Replica.LogStart))
        : null;

    private void Arm(TimeSpan delay)
    {
        lock (_timerGate)
        {
            if (_isDisposed || _isArmed || _cluster.Image.Teams.IsEmpty)
                return;
            _isArmed = true;
            _timer ??= _time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void Tick()
    {
        _ = Refresh(measures: false);
        lock (_timerGate)
        {
            _isArmed = false;
            Arm(Interval);
        }
    }

    private Task[] Refresh(bool measures)
    {
        ClusterImage image;
        lock (_gate)
        {
            _table.Measure(image = _cluster.Image);
            foreach (BrokerId removed in _received.Keys.Except(image.Brokers.Keys).ToArray())
                _received.Remove(removed);
        }

        // A fenced broker may still lead partitions, but no client should wait for it.
        return
        [
            .. from peer in image.Brokers.Keys
               where peer != _cluster.Self && (!measures || _cluster.IsAlive(peer))
               select PollAsync(peer, measures),
        ];
    }

    private async Task PollAsync(BrokerId peer, bool measures)
    {
        SizeRequest request;
        long generation;
        lock (_gate)
        {
            var last = _received.GetValueOrDefault(peer);
            generation = _table.Generation;
            request = new(last.Process, last.Generation == generation ? last.Version : 0, measures);
        }

        if ((await _mesh.SendAsync(peer, Call, request, CallTimeout, CancellationToken.None)).Value is not { } report)
            return;
        lock (_gate)
        {
            // Polls overlap, so their responses may arrive in any order.
            var last = _received.GetValueOrDefault(peer);
            if (last.Process == report.Process && last.Version > report.Version)
                return;
            _table.Apply(report.Sizes);
            _received[peer] = (report.Process, report.Version, generation);
        }
    }

    private SizeReport Report(BrokerId peer, SizeRequest request)
    {
        lock (_gate)
        {
            if (request.Measures)
                _table.Measure(_cluster.Image);
            long since = request.Process == _process ? request.Version : 0;
            return new(_process, _table.Version, _table.ChangesSince(since));
        }
    }

    [JsonSerializable(typeof(SizeRequest))]
    private sealed partial class SizeJson : JsonSerializerContext;
}
