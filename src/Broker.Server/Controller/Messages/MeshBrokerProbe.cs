using System.Collections.Immutable;
using System.Text.Json;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Messages;

/// <summary>
/// Observes brokers over the replication connections. A call with an empty body requests a disk space report.
/// </summary>
/// <param name="own">Returns this broker's report.</param>
internal sealed class MeshBrokerProbe(
    PeerMesh mesh, BrokerId self, ProcessIncarnation process, Func<RoomReport> own, TimeSpan patience) : IBrokerProbe
{
    private static readonly PeerMethod Method = PeerMethods.BrokerSight;

    /// <summary>Starts serving the calls of other brokers.</summary>
    public void Serve() => mesh.Handle(
        Method, (_, _, _) => ValueTask.FromResult<ReadOnlyMemory<byte>>(SpaceReportJson.Encode(own())));

    public MeshBrokerProbe Within(TimeSpan timeout) => new(mesh, self, process, own, timeout);

    public ProcessIncarnation? Seen(BrokerId broker) =>
        broker == self ? process : mesh.SessionWith(broker)?.Process ?? mesh.Topology.RelayedProcess(broker);

    public async Task<DiskSurvey> AskDisksAsync(IEnumerable<BrokerId> brokers, CancellationToken cancellation)
    {
        (BrokerId Broker, Task<PeerReply> Reply)[] calls = [.. brokers.Select(broker => (broker, CallAsync(broker)))];
        var reports = ImmutableSortedDictionary.CreateBuilder<BrokerId, RoomReport>();
        var silent = ImmutableSortedSet.CreateBuilder<BrokerId>();
        foreach ((BrokerId broker, Task<PeerReply> call) in calls)
        {
            PeerReply reply = await call;
            if (Read(reply) is { } report)
                reports.Add(broker, report);
            else if (reply.Status != PeerCallStatus.UnknownMethod)
                silent.Add(broker);
        }

        return new DiskSurvey(reports.ToImmutable(), silent.ToImmutable());

        // Awaited here to stay in the caller's context. AsTask would continue on the thread pool.
        async Task<PeerReply> CallAsync(BrokerId broker) => broker == self
            ? new PeerReply(PeerCallStatus.Ok, SpaceReportJson.Encode(own()))
            : await mesh.CallAsync(broker, Method, default, patience, cancellation);
    }

    private static RoomReport? Read(PeerReply reply)
    {
        try
        {
            return reply.IsOk ? SpaceReportJson.Decode(reply.Body.Span) : null;
        }
        catch (JsonException)
        {
            // An unreadable response from a newer broker counts as no response.
            return null;
        }
    }
}
