using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Messages;

/// <summary>
/// Observes brokers over the replication connections. A call with an empty body requests a disk space report.
/// </summary>
/// <param name="own">Returns this broker's report.</param>
internal sealed class BrokerProbe(
    PeerMesh mesh, BrokerId self, ProcessIncarnation process, Func<RoomReport> own, TimeSpan patience) : IBrokerProbe
{
    public static readonly PeerCall<NoBody, RoomReport> Call = new(
        PeerMethods.BrokerSight,
        PeerCodec.Empty,
        new(report => SpaceReportJson.Encode(report), body => SpaceReportJson.Decode(body.Span)));

    /// <summary>Starts serving the calls of other brokers.</summary>
    public void Serve() => mesh.Serve(Call, (_, _) => own());

    public BrokerProbe Within(TimeSpan timeout) => new(mesh, self, process, own, timeout);

    public ProcessIncarnation? Seen(BrokerId broker) =>
        broker == self ? process : mesh.SessionWith(broker)?.Process ?? mesh.Topology.RelayedProcess(broker);

    public async Task<DiskSurvey> AskDisksAsync(IEnumerable<BrokerId> brokers, CancellationToken cancellation)
    {
        var calls = brokers.Select(broker => (broker, CallAsync(broker))).ToArray();
        var reports = ImmutableSortedDictionary.CreateBuilder<BrokerId, RoomReport>();
        var silent = ImmutableSortedSet.CreateBuilder<BrokerId>();
        foreach ((BrokerId broker, Task<PeerResult<RoomReport>> call) in calls)
        {
            PeerResult<RoomReport> reply = await call;
            if (reply.Value is { } report)
                reports.Add(broker, report);
            else
                silent.Add(broker);
        }

        return new DiskSurvey(reports.ToImmutable(), silent.ToImmutable());

        // The codec sorts a report and drops idle replicas from its traffic, so the local one passes through it too.
        async Task<PeerResult<RoomReport>> CallAsync(BrokerId broker) => broker == self
            ? new(PeerCallStatus.Ok, Call.Response.Decode(Call.Response.Encode(own())))
            : await mesh.SendAsync(broker, Call, default, patience, cancellation);
    }
}
