using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Liveness;

/// <summary>What brokers exchange without a metadata leader. The names are part of the protocol.</summary>
/// <param name="HasLeader">The broker knows a metadata leader.</param>
/// <param name="Index">The index of its image.</param>
/// <param name="ConfirmedAt">When that image was last known to be current, in Unix milliseconds.</param>
/// <param name="Serving">Its process, if that serves clients.</param>
/// <param name="Exited">The brokers that it knows to have exited.</param>
internal sealed record PeerStatus(
    bool HasLeader, long Index, long ConfirmedAt, ProcessIncarnation? Serving, ImmutableArray<BrokerId> Exited)
{
    public static readonly PeerStatus Starting = new(false, 0, 0, null, []);

    public ImmutableArray<BrokerId> Exited { get; } = Exited.IsDefault ? [] : Exited;
}

/// <summary>
/// Exchanges each <see cref="PeerStatus"/> on request, and keeps the peers' latest. Brokers that have a metadata leader
/// request none. Thread-safe.
/// </summary>
internal sealed partial class PeerStatuses
{
    public static readonly PeerCall<PeerStatus, PeerStatus> Call = new(
        PeerMethods.PeerStatus,
        PeerCodec.Json(StatusJson.Default.PeerStatus),
        PeerCodec.Json(StatusJson.Default.PeerStatus));

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Several rounds. An old report of an exit says nothing about the broker's later processes.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly PeerMesh _mesh;
    private readonly TimeProvider _time;
    private ImmutableSortedDictionary<BrokerId, (PeerStatus Status, long At)> _latest =
        ImmutableSortedDictionary<BrokerId, (PeerStatus, long)>.Empty;

    public PeerStatuses(PeerMesh mesh, TimeProvider time)
    {
        (_mesh, _time) = (mesh, time);
        mesh.Serve(Call, (caller, status) =>
        {
            Record(caller, status);
            return Own();
        });
    }

    /// <summary>Returns this broker's status. Must not block.</summary>
    public Func<PeerStatus> Own { get; set; } = () => PeerStatus.Starting;

    /// <summary>The last process of the broker that reported that it serves.</summary>
    public ProcessIncarnation? ServingProcessOf(BrokerId broker) => _latest.GetValueOrDefault(broker).Status?.Serving;

    public bool ReportExitOf(BrokerId broker) => _latest.Values.Any(
        each => _time.GetElapsedTime(each.At) < Lifetime && each.Status.Exited.Contains(broker));

    /// <summary>Returns the statuses of the peers that responded.</summary>
    public async Task<List<(BrokerId Peer, PeerStatus Status)>> ExchangeAsync(CancellationToken cancellation)
    {
        PeerStatus own = Own();
        var calls = _mesh.Topology.Links.Select(link => (link.Peer, SendAsync(link.Peer))).ToArray();
        List<(BrokerId, PeerStatus)> statuses = [];
        foreach ((BrokerId peer, Task<PeerStatus?> call) in calls)
        {
            if (await call is { } status)
                statuses.Add((peer, status));
        }

        return statuses;

        async Task<PeerStatus?> SendAsync(BrokerId peer)
        {
            PeerStatus? status = (await _mesh.SendAsync(peer, Call, own, CallTimeout, cancellation)).Value;
            if (status is not null)
                Record(peer, status);
            return status;
        }
    }

    private void Record(BrokerId peer, PeerStatus status) =>
        ImmutableInterlocked.Update(ref _latest, all => all.SetItem(peer, (status, _time.GetTimestamp())));

    [JsonSerializable(typeof(PeerStatus))]
    private sealed partial class StatusJson : JsonSerializerContext;
}
