using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Connections;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Statistics;

internal static class StatisticsEndpoints
{
    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/stats", GetAsync).WithTags("Cluster")
        .WithName("getStatistics")
        .WithSummary("Get each broker's disk usage, and its throughput and latency over the last five minutes");

    internal static async Task<ClusterStatistics> GetAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.Describe);
        BrokerReports reports = call.Services.Reports;
        BrokerStatistics[] brokers = await Task.WhenAll(call.Services.Cluster.Image.Brokers.Values.Select(
            async broker => new BrokerStatistics(
                broker.Id.Value,
                broker.Listeners.Select(listener => listener.Address.ToString()).FirstOrDefault(),
                broker.Rack,
                call.Services.Cluster.IsAlive(broker.Id) && reports.IsConnected(broker.Id),
                await reports.UsageAsync(broker.Id, call.Token))));
        BrokerId leader = call.Node.MetadataLeader;
        return new ClusterStatistics(
            call.Services.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            leader == BrokerId.None ? null : leader.Value,
            brokers);
    }
}

internal sealed record ClusterStatistics(long Time, int? MetadataLeader, IReadOnlyList<BrokerStatistics> Brokers);

/// <param name="Usage">Null if the broker did not report it.</param>
internal sealed record BrokerStatistics(int Id, string? Address, string? Rack, bool Reachable, BrokerUsage? Usage);

[JsonSerializable(typeof(ClusterStatistics))]
[JsonSerializable(typeof(LagHistoryInfo))]
[JsonSerializable(typeof(Page<ConsumerInfo>))]
[JsonSerializable(typeof(Page<ConnectionSummary>))]
internal sealed partial class StatisticsJson : JsonSerializerContext;
