using System.Buffers.Binary;
using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Queues.Messaging;

/// <inheritdoc cref="IConsumerPeers"/>
internal sealed partial class ConsumerPeers(PeerMesh mesh, IClusterView cluster) : IConsumerPeers
{
    public static readonly PeerCall<string, QueueReceiver[]> ListCall = new(
        PeerMethods.QueueReceivers, PeerCodec.Text, PeerCodec.Json(ReceiverJson.Default.QueueReceiverArray));

    /// <summary>The response is a byte of flags (1: changing, 2: has consumers) and the definition.</summary>
    public static readonly PeerCall<string, Claim> ClaimCall = new(
        PeerMethods.SubscriptionClaim, PeerCodec.Text, new(Write, body => Read(body.Span)));

    public static readonly PeerCall<StallQuery, StallReport> StallCall = new(
        PeerMethods.StalledConsumers,
        PeerCodec.Json(ReceiverJson.Default.StallQuery),
        PeerCodec.Json(ReceiverJson.Default.StallReport));

    /// <summary>The request names queues, and the response has the milliseconds since the last use of each.</summary>
    public static readonly PeerCall<string[], long[]> UseCall = new(
        PeerMethods.QueueUse,
        PeerCodec.Json(ReceiverJson.Default.StringArray),
        PeerCodec.Json(ReceiverJson.Default.Int64Array));

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public (BrokerId Id, ProcessIncarnation Process)[] Running =>
    [
        .. from each in cluster.Image.Brokers.Values
           where each.Id == cluster.Self || cluster.IsAlive(each.Id) || cluster.MayBeRunning(each)
           select (each.Id, each.Process),
    ];

    public void Serve(ConsumerRegistry registry)
    {
        mesh.Serve(UseCall, (_, queues) => registry.IdleMsHere(queues));
        mesh.Serve(ListCall, (_, group) => registry.FindLocal(group));
        mesh.Serve(ClaimCall, (_, group) => registry.Describe(group));
        mesh.Serve(StallCall, (_, query) => registry.Stalls.Query(query));
    }

    public async Task<StallReport?> QueryStallsAsync(BrokerId broker, StallQuery query) =>
        (await mesh.SendAsync(broker, StallCall, query, Timeout, CancellationToken.None)).Value;

    public async Task<long[]?> QueryIdleMsAsync(BrokerId broker, string[] queues, CancellationToken stop) =>
        (await mesh.SendAsync(broker, UseCall, queues, Timeout, stop)).Value;

    public async Task<QueueReceiver[]> FindAsync(string group)
    {
        List<QueueReceiver> all = [];
        foreach (Task<PeerResult<QueueReceiver[]>> call in SendToAll(ListCall, group))
            all.AddRange((await call).Value ?? []);
        return [.. all];
    }

    public async Task<Claim[]?> DescribeAsync(string group)
    {
        List<Claim> claims = [];
        foreach (Task<PeerResult<Claim>> call in SendToAll(ClaimCall, group))
        {
            // A broker that is still starting does not serve the method yet, and has no claims.
            PeerResult<Claim> reply = await call;
            if (reply.IsOk)
                claims.Add(reply.Value);
            else if (reply.Status != PeerCallStatus.UnknownMethod)
                return null;
        }

        return [.. claims];
    }

    private static ReadOnlyMemory<byte> Write(Claim claim)
    {
        byte[] response = new byte[1 + sizeof(long)];
        response[0] = (byte)((claim.IsChanging ? 1 : 0) | (claim.Definition is null ? 0 : 2));
        BinaryPrimitives.WriteInt64BigEndian(response.AsSpan(1), claim.Definition ?? 0);
        return response;
    }

    private static Claim Read(ReadOnlySpan<byte> response) => new(
        (response[0] & 1) != 0, (response[0] & 2) == 0 ? null : BinaryPrimitives.ReadInt64BigEndian(response[1..]));

    private Task<PeerResult<T>>[] SendToAll<T>(PeerCall<string, T> call, string group) =>
    [
        .. cluster.Image.Brokers.Keys.Where(id => id != cluster.Self && cluster.IsAlive(id))
            .Select(async id => await mesh.SendAsync(id, call, group, Timeout, CancellationToken.None)),
    ];

    [JsonSerializable(typeof(QueueReceiver[]))]
    [JsonSerializable(typeof(string[]))]
    [JsonSerializable(typeof(long[]))]
    [JsonSerializable(typeof(StallQuery))]
    [JsonSerializable(typeof(StallReport))]
    private sealed partial class ReceiverJson : JsonSerializerContext;
}
