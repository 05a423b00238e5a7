using System.Text.Json;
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
/// Gets the reports of any broker, or throws an <see cref="AdminException"/> within the call's timeout. It uses peer
/// calls because, unlike tunnels, they are relayed around a broken link. Callers authorize. Thread-safe.
/// </summary>
internal sealed partial class BrokerInspector(
    PeerMesh mesh, LocalInspection local, TunnelInspection older, TimeProvider time)
{
    public void Serve()
    {
        mesh.Handle(PeerMethods.BrokerHealth, (_, _, _) =>
            new(JsonSerializer.SerializeToUtf8Bytes(local.DescribeHealth(), Json.Default.BrokerHealth)));
        mesh.Handle(PeerMethods.ReplicaReports, async (_, body, token) => JsonSerializer.SerializeToUtf8Bytes(
            await local.DescribeReplicasAsync(JsonSerializer.Deserialize(body.Span, Json.Default.ReplicaQuery)!, token),
            Json.Default.ReplicaReportArray));
    }

    public async Task<BrokerHealth> DescribeHealthAsync(CallContext call, BrokerId broker)
    {
        if (broker == mesh.Self.Broker)
            return local.DescribeHealth();

        var reply = await mesh.CallAsync(broker, PeerMethods.BrokerHealth, default, call.Timeout, call.Cancellation);
        return reply.IsOk ? JsonSerializer.Deserialize(reply.Body.Span, Json.Default.BrokerHealth)!
            : reply.Status == PeerCallStatus.UnknownMethod ? await older.DescribeHealthAsync(call, broker)
            : throw Failure(call, reply.Status);
    }

    public async Task<ReplicaReport[]> DescribeReplicasAsync(CallContext call, BrokerId broker, ReplicaQuery query)
    {
        if (broker == mesh.Self.Broker)
            return await DescribeOwnReplicasAsync(call, query);

        byte[] body = JsonSerializer.SerializeToUtf8Bytes(query, Json.Default.ReplicaQuery);
        var reply = await mesh.CallAsync(broker, PeerMethods.ReplicaReports, body, call.Timeout, call.Cancellation);
        return reply.IsOk ? JsonSerializer.Deserialize(reply.Body.Span, Json.Default.ReplicaReportArray)!
            : reply.Status == PeerCallStatus.UnknownMethod ? await older.DescribeReplicasAsync(call, broker, query)
            : throw Failure(call, reply.Status);
    }

    // A leader may read its log to describe a lagging follower, and the disk may hang.
    private async Task<ReplicaReport[]> DescribeOwnReplicasAsync(CallContext call, ReplicaQuery query)
    {
        try
        {
            return await local.DescribeReplicasAsync(query, call.Cancellation)
                .WaitAsync(call.Timeout, time, call.Cancellation);
        }
        catch (TimeoutException)
        {
            throw Failure(call, PeerCallStatus.TimedOut);
        }
    }

    private AdminException Failure(CallContext call, PeerCallStatus status) =>
        new(ErrorCode.BrokerNotAvailable, status switch
        {
            PeerCallStatus.TimedOut => $"it did not report within {call.Timeout.TotalSeconds:0} s",
            PeerCallStatus.Busy => "it has too many calls in flight",
            PeerCallStatus.Failed => "its report failed; see its log",
            _ => $"broker {mesh.Self.Broker} has no connection to it",
        });

    [JsonSourceGenerationOptions(
        GenerationMode = JsonSourceGenerationMode.Metadata, Converters = [typeof(BrokerIdConverter)])]
    [JsonSerializable(typeof(BrokerHealth))]
    [JsonSerializable(typeof(ReplicaQuery))]
    [JsonSerializable(typeof(ReplicaReport[]))]
    private sealed partial class Json : JsonSerializerContext;
}
