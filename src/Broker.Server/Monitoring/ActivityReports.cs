using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Monitoring;

/// <summary>
/// Reads the topic usage, group lag and client connections of any broker. A result is null if the broker is
/// unreachable or predates these calls. Callers authorize. Thread-safe.
/// </summary>
internal sealed partial class ActivityReports(
    PeerMesh mesh, TopicActivity topics, Func<ConnectionQuery, ConnectionReport> connections)
{
    private static readonly PeerMethod TopicsMethod = PeerMethods.TopicActivity;
    private static readonly PeerMethod LagsMethod = PeerMethods.ConsumerLags;
    private static readonly PeerMethod ConnectionsMethod = PeerMethods.Connections;

    /// <summary>Longer than the calls that a broker makes to measure lag.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    // The handlers yield, because a scan of thousands of items must not stall the peer connection's reader.
    public void Serve()
    {
        mesh.Handle(TopicsMethod, async (_, _, _) =>
        {
            await Task.Yield();
            return JsonSerializer.SerializeToUtf8Bytes(topics.Usage(), ActivityJson.Default.TopicUsageArray);
        });
        mesh.Handle(LagsMethod, async (_, _, _) =>
        {
            await Task.Yield();
            return JsonSerializer.SerializeToUtf8Bytes(await topics.LagsAsync(), ActivityJson.Default.GroupLagArray);
        });
        mesh.Handle(ConnectionsMethod, async (_, body, _) =>
        {
            ConnectionQuery query = JsonSerializer.Deserialize(body.Span, ActivityJson.Default.ConnectionQuery)!;
            await Task.Yield();
            return JsonSerializer.SerializeToUtf8Bytes(connections(query), ActivityJson.Default.ConnectionReport);
        });
    }

    public async Task<TopicUsage[]?> TopicsAsync(BrokerId broker, CancellationToken token) =>
        broker == mesh.Self.Broker
            ? topics.Usage()
            : await CallAsync(broker, TopicsMethod, [], ActivityJson.Default.TopicUsageArray, token);

    public async Task<GroupLag[]?> LagsAsync(BrokerId broker, CancellationToken token) =>
        broker == mesh.Self.Broker
            ? await topics.LagsAsync()
            : await CallAsync(broker, LagsMethod, [], ActivityJson.Default.GroupLagArray, token);

    public async Task<ConnectionReport?> ConnectionsAsync(
        BrokerId broker, ConnectionQuery query, CancellationToken token)
    {
        if (broker == mesh.Self.Broker)
            return connections(query);

        byte[] request = JsonSerializer.SerializeToUtf8Bytes(query, ActivityJson.Default.ConnectionQuery);
        return await CallAsync(broker, ConnectionsMethod, request, ActivityJson.Default.ConnectionReport, token);
    }

    private async Task<T?> CallAsync<T>(
        BrokerId broker, PeerMethod method, byte[] request, JsonTypeInfo<T> type, CancellationToken token)
        where T : class
    {
        PeerReply reply = await mesh.CallAsync(broker, method, request, CallTimeout, token);
        return reply.IsOk ? JsonSerializer.Deserialize(reply.Body.Span, type) : null;
    }

    [JsonSerializable(typeof(TopicUsage[]))]
    [JsonSerializable(typeof(GroupLag[]))]
    [JsonSerializable(typeof(ConnectionQuery))]
    [JsonSerializable(typeof(ConnectionReport))]
    private sealed partial class ActivityJson : JsonSerializerContext;
}
