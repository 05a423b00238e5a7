using Broker.Model.Quotas;
using Broker.Protocol.Admin.Tracing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Finds a message in all topics and queues, one page at a time.</summary>
internal static class TraceEndpoint
{
    public static void Map(IEndpointRouteBuilder api) => api.MapGet("/trace", TraceAsync).WithTags("Records")
        .WithName("traceMessage").WithSummary("Find a message, and show what each group and queue has done with it");

    internal static Task<TracePage> TraceAsync(
        ApiCall call, string value, long? from, long? to, string? field, string? topics, string? cursor)
    {
        call.RequireQuota(ClientQuota.ConsumerByteRate);
        const StringSplitOptions Names = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;
        long start = from ?? Math.Max(0, (to ?? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) - 3_600_000);
        return call.RunAsync(
            TraceOperations.Trace,
            new(value, start, to, field is "" ? null : field, topics?.Split(',', Names), cursor is "" ? null : cursor));
    }
}
