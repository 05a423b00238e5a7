using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Monitoring;

/// <summary>
/// Reads the statistics and metadata elections of any broker. A result is null if the broker is unreachable.
/// Callers authorize. Thread-safe.
/// </summary>
internal sealed partial class BrokerReports(PeerMesh mesh, Func<BrokerUsage> measure, MetadataElections elections)
{
    public static readonly PeerCall<NoBody, BrokerUsage> UsageCall = new(
        PeerMethods.Usage, PeerCodec.Empty, PeerCodec.Json(ReportJson.Default.BrokerUsage));

    public static readonly PeerCall<NoBody, MetadataElection[]> ElectionsCall = new(
        PeerMethods.MetadataElections, PeerCodec.Empty, PeerCodec.Json(ReportJson.Default.MetadataElectionArray));

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    public void Serve()
    {
        mesh.Serve(UsageCall, async (_, _, _) =>
        {
            // Measuring thousands of replicas must not stall the peer connection's reader.
            await Task.Yield();
            return measure();
        });
        mesh.Serve(ElectionsCall, (_, _) => elections.Latest);
    }

    public bool IsConnected(BrokerId broker) => broker == mesh.Self.Broker || mesh.SessionWith(broker) is not null
        || mesh.Topology.RelayedProcess(broker) is not null;

    public Task<BrokerUsage?> UsageAsync(BrokerId broker, CancellationToken token) =>
        ReadAsync(broker, measure, UsageCall, token);

    public Task<MetadataElection[]?> ElectionsAsync(BrokerId broker, CancellationToken token) =>
        ReadAsync(broker, () => elections.Latest, ElectionsCall, token);

    private async Task<T?> ReadAsync<T>(
        BrokerId broker, Func<T> local, PeerCall<NoBody, T> call, CancellationToken token) =>
        broker == mesh.Self.Broker ? local() : (await mesh.SendAsync(broker, call, default, CallTimeout, token)).Value;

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
