using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Monitoring.Connections;

namespace Broker.Server.Monitoring;

/// <summary>
/// Reads the topic usage, group lag, queue counters and client connections of any broker. A result is null if the
/// broker is unreachable. Callers authorize. Thread-safe.
/// </summary>
internal sealed partial class ActivityReports(
    PeerMesh mesh, TopicActivity topics, QueueActivity queues, Func<ConnectionQuery, ConnectionReport> connections)
{
    public static readonly PeerCall<NoBody, TopicUsage[]> TopicsCall = new(
        PeerMethods.TopicActivity, PeerCodec.Empty, PeerCodec.Json(ActivityJson.Default.TopicUsageArray));

    public static readonly PeerCall<NoBody, GroupLag[]> LagsCall = new(
        PeerMethods.ConsumerLags, PeerCodec.Empty, PeerCodec.Json(ActivityJson.Default.GroupLagArray));

    public static readonly PeerCall<NoBody, QueueCounters> QueuesCall = new(
        PeerMethods.QueueCounters, PeerCodec.Empty, PeerCodec.Json(ActivityJson.Default.QueueCounters));

    public static readonly PeerCall<ConnectionQuery, ConnectionReport> ConnectionsCall = new(
        PeerMethods.Connections,
        PeerCodec.Json(ActivityJson.Default.ConnectionQuery),
        PeerCodec.Json(ActivityJson.Default.ConnectionReport));

    /// <summary>Longer than the calls that a broker makes to measure lag.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    // The handlers yield, because a scan of thousands of items must not stall the peer connection's reader.
    public void Serve()
    {
        mesh.Serve(TopicsCall, async (_, _, _) =>
        {
            await Task.Yield();
            return topics.Usage();
        });
        mesh.Serve(LagsCall, async (_, _, _) =>
        {
            await Task.Yield();
            return await topics.LagsAsync();
        });
        mesh.Serve(QueuesCall, async (_, _, _) =>
        {
            await Task.Yield();
            return queues.Read();
        });
        mesh.Serve(ConnectionsCall, async (_, query, _) =>
        {
            await Task.Yield();
            return connections(query);
        });
    }

    public async Task<TopicUsage[]?> TopicsAsync(BrokerId broker, CancellationToken token) =>
        broker == mesh.Self.Broker
            ? topics.Usage()
            : (await mesh.SendAsync(broker, TopicsCall, default, CallTimeout, token)).Value;

    public async Task<GroupLag[]?> LagsAsync(BrokerId broker, CancellationToken token) =>
        broker == mesh.Self.Broker
            ? await topics.LagsAsync()
            : (await mesh.SendAsync(broker, LagsCall, default, CallTimeout, token)).Value;

    public async Task<QueueCounters?> QueuesAsync(BrokerId broker, CancellationToken token) =>
        broker == mesh.Self.Broker
            ? queues.Read()
            : (await mesh.SendAsync(broker, QueuesCall, default, CallTimeout, token)).Value;

    public async Task<ConnectionReport?> ConnectionsAsync(
        BrokerId broker, ConnectionQuery query, CancellationToken token) =>
        broker == mesh.Self.Broker
            ? connections(query)
            : (await mesh.SendAsync(broker, ConnectionsCall, query, CallTimeout, token)).Value;

    [JsonSerializable(typeof(TopicUsage[]))]
    [JsonSerializable(typeof(GroupLag[]))]
    [JsonSerializable(typeof(QueueCounters))]
    [JsonSerializable(typeof(ConnectionQuery))]
    [JsonSerializable(typeof(ConnectionReport))]
    private sealed partial class ActivityJson : JsonSerializerContext;
}
