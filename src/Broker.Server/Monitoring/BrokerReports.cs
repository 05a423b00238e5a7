using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Monitoring;

/// <summary>
/// Reads the statistics and metadata elections of any broker. A result is null if the broker is unreachable or
/// predates these calls. Callers authorize. Thread-safe.
/// </summary>
internal sealed partial class BrokerReports(PeerMesh mesh, Func<BrokerUsage> measure, MetadataElections elections)
{
    public static readonly PeerMethod UsageMethod = PeerMethods.Usage;
    private static readonly PeerMethod ElectionsMethod = PeerMethods.MetadataElections;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    public static BrokerUsage? DecodeUsage(ReadOnlySpan<byte> response) =>
        JsonSerializer.Deserialize(response, ReportJson.Default.BrokerUsage);

    public void Serve()
    {
        mesh.Handle(UsageMethod, async (_, _, _) =>
        {
            // Measuring thousands of replicas must not stall the peer connection's reader.
            await Task.Yield();
            return JsonSerializer.SerializeToUtf8Bytes(measure(), ReportJson.Default.BrokerUsage);
        });
        mesh.Handle(ElectionsMethod, (_, _, _) =>
            new(JsonSerializer.SerializeToUtf8Bytes(elections.Latest, ReportJson.Default.MetadataElectionArray)));
    }

    public bool IsConnected(BrokerId broker) => broker == mesh.Self.Broker || mesh.SessionWith(broker) is not null
        || mesh.Topology.RelayedProcess(broker) is not null;

    public Task<BrokerUsage?> UsageAsync(BrokerId broker, CancellationToken token) =>
        ReadAsync(broker, measure, UsageMethod, ReportJson.Default.BrokerUsage, token);

    public Task<MetadataElection[]?> ElectionsAsync(BrokerId broker, CancellationToken token) =>
        ReadAsync(broker, () => elections.Latest, ElectionsMethod, ReportJson.Default.MetadataElectionArray, token);

    private async Task<T?> ReadAsync<T>(
        BrokerId broker, Func<T> local, PeerMethod method, JsonTypeInfo<T> type, CancellationToken token)
        where T : class
    {
        if (broker == mesh.Self.Broker)
            return local();

        PeerReply reply = await mesh.CallAsync(broker, method, ReadOnlyMemory<byte>.Empty, CallTimeout, token);
        return reply.IsOk ? JsonSerializer.Deserialize(reply.Body.Span, type) : null;
    }

    [JsonSerializable(typeof(BrokerUsage))]
    [JsonSerializable(typeof(MetadataElection[]))]
    private sealed partial class ReportJson : JsonSerializerContext;
}

/// <param name="LogBytes">The size of the broker's replicas.</param>
/// <param name="DiskUsableBytes">Free space that records may use.</param>
internal sealed record BrokerUsage(
    int Leaders,
    int Replicas,
    long Connections,
    long LogBytes,
    long DiskTotalBytes,
    long DiskUsableBytes,
    IReadOnlyList<TrafficSample> Traffic);
