using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Health;
using Broker.Replication;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Inspection;

/// <summary>
/// Gets the reports of any broker, or throws an <see cref="AdminException"/> within the call's timeout. Callers
/// authorize. Thread-safe.
/// </summary>
internal sealed partial class BrokerInspector(PeerMesh mesh, LocalInspection local, TimeProvider time)
{
    private static readonly PeerCall<NoBody, BrokerHealth> HealthCall =
        new(PeerMethods.BrokerHealth, PeerCodec.Empty, PeerCodec.Json(InspectionJson.Default.BrokerHealth));

    private static readonly PeerCall<ReplicaQuery, ReplicaReport[]> ReplicasCall = new(
        PeerMethods.ReplicaReports, PeerCodec.Json(InspectionJson.Default.ReplicaQuery),
        PeerCodec.Json(InspectionJson.Default.ReplicaReportArray));

    public void Serve()
    {
        mesh.Serve(HealthCall, (_, _) => local.DescribeHealth());
        mesh.Serve(ReplicasCall, async (_, query, token) => await local.DescribeReplicasAsync(query, token));
    }

    public async Task<BrokerHealth> DescribeHealthAsync(CallContext call, BrokerId broker)
    {
        if (broker == mesh.Self.Broker)
            return local.DescribeHealth();

        var reply = await mesh.SendAsync(broker, HealthCall, default, call.Timeout, call.Cancellation);
        return reply.Value ?? throw Failure(call, reply.Status);
    }

    public async Task<ReplicaReport[]> DescribeReplicasAsync(CallContext call, BrokerId broker, ReplicaQuery query)
    {
        if (broker == mesh.Self.Broker)
            return await DescribeOwnReplicasAsync(call, query);

        var reply = await mesh.SendAsync(broker, ReplicasCall, query, call.Timeout, call.Cancellation);
        return reply.Value ?? throw Failure(call, reply.Status);
    }

    // A leader may read its log to describe a lagging follower, and the disk may hang.
    private async Task<ReplicaReport[]> DescribeOwnReplicasAsync(CallContext call, ReplicaQuery query)
    {
        Task<ReplicaReport[]> reports = local.DescribeReplicasAsync(query, call.Cancellation);
        return await reports.WithinAsync(call.Timeout, time, call.Cancellation)
            ? await reports
            : throw Failure(call, PeerCallStatus.TimedOut);
    }

    private AdminException Failure(CallContext call, PeerCallStatus status) =>
        new(ErrorCode.BrokerNotAvailable, status switch
        {
            PeerCallStatus.TimedOut => $"it did not report within {call.Timeout.TotalSeconds:0} s",
            PeerCallStatus.UnknownMethod => "it is still starting",
            PeerCallStatus.Busy => "it has too many calls in flight",
            PeerCallStatus.Failed => "its report failed; see its log",
            _ => $"broker {mesh.Self.Broker} has no connection to it",
        });

    [JsonSourceGenerationOptions(
        GenerationMode = JsonSourceGenerationMode.Metadata, Converters = [typeof(BrokerIdConverter)])]
    [JsonSerializable(typeof(BrokerHealth))]
    [JsonSerializable(typeof(ReplicaQuery))]
    [JsonSerializable(typeof(ReplicaReport[]))]
    private sealed partial class InspectionJson : JsonSerializerContext;
}
