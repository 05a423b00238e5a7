using System.Text.Json;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Server.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Long-poll reads and the live tail.</summary>
internal static class ReadEndpoints
{
    public const int MaxWaitMs = 60_000;

    private const string EventStream = "text/event-stream";
    private const int TailRecords = 500;

    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(10);

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder topic = api.MapGroup("/topics/{topic}").WithTags("Records");
        topic.MapGet("/records", ReadAsync).WithName("read").WithSummary("Read records, optionally waiting for them")
            .WithDescription("`before=0:15,2:7` reads only these partitions, up to these offsets, also with a cursor.");
        topic.MapGet("/tail", TailAsync).Produces<string>(contentType: EventStream).WithName("tail")
            .WithSummary("Stream records as server-sent events")
            .WithDescription("Each `records` event holds a RecordPage. A `problem` event ends the stream.");
    }

    internal static async Task<RecordPage> ReadAsync(
        ApiCall call, string topic, int? partition, string? from, string? time, string? cursor, int? limit,
        int? waitMs, string? encoding, string? isolation, bool? original, bool? skipUnavailable, string? before)
    {
        int count = Inputs.InRange("limit", limit ?? 100, 1, ProduceEndpoint.MaxRecords);
        TimeSpan wait = TimeSpan.FromMilliseconds(Inputs.InRange("waitMs", waitMs ?? 0, 0, MaxWaitMs));
        var start = new ReadStart(partition, from, time, cursor)
        {
            SkipsUnavailable = skipUnavailable == true,
            Ends = before is null ? null : RecordPosition.ParseAll("before", before)
                .DistinctBy(each => each.Partition).ToDictionary(each => each.Partition, each => each.Offset),
        };
        if (before is not null && wait > TimeSpan.Zero)
            throw ProblemException.Invalid("A read that ends before an offset cannot wait.", "Remove waitMs.");
        TopicReader reader = await OpenAsync(call, topic, start, "earliest", encoding, isolation, original);
        return await reader.ReadAsync(count, wait);
    }

    internal static async Task TailAsync(
        ApiCall call, string topic, int? partition, string? from, string? time, string? cursor, string? encoding,
        string? isolation, bool? original, bool? skipUnavailable)
    {
        // An EventSource reconnects with its original URL.
        ReadStart start = call.Http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last
            ? new(null, null, null, last)
            : new(partition, from, time, cursor) { SkipsUnavailable = skipUnavailable == true };
        TopicReader reader = await OpenAsync(call, topic, start, "latest", encoding, isolation, original);
        reader.BeginWait();
        await SendPageAsync(call, reader, isFirst: true);
        try
        {
            while (true)
            {
                call.ReleaseMemory();
                while (call.Charge(ClientQuota.ConsumerByteRate, 0) is { TotalMilliseconds: >= 1 } pause)
                    await Task.Delay(pause, call.Token);
                await SendPageAsync(call, reader, isFirst: false);
            }
        }
        catch (Exception failure) when (Problem.From(failure) is { } problem)
        {
            await WriteEventAsync(call, "event: problem", problem);
        }
    }

    /// <summary>A method of its own, so that a waiting tail does not keep its previous page alive.</summary>
    private static async Task SendPageAsync(ApiCall call, TopicReader reader, bool isFirst)
    {
        RecordPage page = await reader.ReadAsync(TailRecords, isFirst ? TimeSpan.Zero : KeepAlive);
        if (isFirst)
        {
            call.Http.Response.ContentType = EventStream;
            call.Http.Response.Headers["X-Accel-Buffering"] = "no";
        }

        await WriteEventAsync(call, $"event: records\nid: {page.Cursor}", page);
    }

    private static async Task<TopicReader> OpenAsync(
        ApiCall call, string topic, ReadStart start, string defaultFrom, string? encoding, string? isolation,
        bool? original)
    {
        PayloadEncoding format = Inputs.Choice<PayloadEncoding>("encoding", encoding) ?? PayloadEncoding.Text;
        ReadIsolation level = Inputs.Choice<ReadIsolation>("isolation", isolation) ?? ReadIsolation.ReadCommitted;
        Destination found = await call.ResolveAsync(topic, AclOperation.Read);
        call.RequireQuota(ClientQuota.ConsumerByteRate);
        ReadCursor cursor = await (start with { Isolation = level }).ResolveAsync(call, found, defaultFrom);
        return new TopicReader(call, topic, cursor, new(call, topic, format, original == true), level)
        {
            Ends = start.Ends,
        };
    }

    private static async Task WriteEventAsync<T>(ApiCall call, string fields, T data)
    {
        HttpResponse response = call.Http.Response;
        await response.WriteAsync($"{fields}\ndata: ", call.Token);
        await JsonSerializer.SerializeAsync(response.BodyWriter, data, ApiJson.ForResponse<T>(call.Http), call.Token);
        await response.WriteAsync("\n\n", call.Token);
    }
}
