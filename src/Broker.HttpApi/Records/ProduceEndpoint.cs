using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Subjects;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Writes records through the router, whose retries during a failover add no duplicates.</summary>
internal static class ProduceEndpoint
{
    public const int MaxRecords = 10_000;

    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);

    public static void Map(IEndpointRouteBuilder api) => api.MapPost("/topics/{topic}/records", ProduceAsync)
        .Accepts<NewRecords>(JsonBody.MediaType, JsonBody.LineTypes)
        .WithTags("Records").WithName("produce").WithSummary("Write records and wait until they are committed");

    internal static async Task<ProduceResult> ProduceAsync(ApiCall call, string topic)
    {
        using ICallerSession session = call.OpenSession(DeliveryTimeout);
        (Destination? found, RouteError? error) = await session.ResolveAsync(topic, AclOperation.Write);
        if (error is { Code: ErrorCode.TopicAuthorizationFailed })
            call.Require(error);
        call.RequireQuota(ClientQuota.ProducerByteRate);
        using var body = new JsonBody(call);
        await body.ReceiveAsync(call.Limits.MaxRequestBytes, linesField: "records");
        NewRecords request = body.Parse(ApiJson.Default.NewRecords, hasRecords: true);
        OutgoingRecord[] records =
            Each(Inputs.Items("records", request.Records, MaxRecords), record => record.Decode(body.Bytes));
        if (request.Records.Any(record => record.KeyFields().UsesSchema || record.ValueFields().UsesSchema))
            await EncodeAsync(call, topic, request.Records, body.Bytes, records);

        // Only a valid request creates the topic.
        if (found is null)
            (found, error) = await session.ResolveAsync(topic, AclOperation.Write, autoCreate: true);
        call.Require(error);
        Each(records, record => Inputs.Partition(topic, found!.Partitions, record.Partition ?? 0));
        call.Charge(ClientQuota.ProducerByteRate, body.Bytes.Length);

        // Not cancelled by a disconnect: the records hold their memory until they have a result.
        var results = await call.MeterAsync(() => session.ProduceAsync(found!, records));
        int first = Array.FindIndex(results, result => result.Error is not null);
        return first < 0
            ? new ProduceResult(Array.ConvertAll(results, result => new RecordOffset(result.Partition, result.Offset)))
            : throw Failure(first, results[first].Error!, Array.ConvertAll(results, each => ItemResult.Of(
                each.Partition < 0 ? null : each.Partition, each.Offset < 0 ? null : each.Offset, each.Error)));
    }

    /// <summary>Replaces the JSON in <paramref name="records"/> where the request selects a schema.</summary>
    private static async Task EncodeAsync(
        ApiCall call, string topic, IReadOnlyList<NewRecord> request, ReadOnlyMemory<byte> body,
        OutgoingRecord[] records)
    {
        RegistryConverter keys = new(call, topic, isKey: true), values = new(call, topic, isKey: false);
        long total = 0;
        for (int index = 0; index < records.Length; index++)
        {
            try
            {
                if (request[index].KeyFields() is { UsesSchema: true } key)
                    records[index] = records[index] with { Key = await EncodeOneAsync(key, keys) };
                if (request[index].ValueFields() is { UsesSchema: true } value)
                    records[index] = records[index] with { Value = await EncodeOneAsync(value, values) };
            }
            catch (Exception e) when (Problem.From(e) is { } problem)
            {
                throw Rejection(index, problem);
            }
        }

        async ValueTask<byte[]> EncodeOneAsync(NewPayload fields, RegistryConverter converter)
        {
            // A schema's defaults can make a record much larger than its JSON.
            byte[] bytes = await fields.EncodeAsync(converter, body, call.Token);
            if ((total += bytes.Length) > call.Limits.MaxRequestBytes)
                throw ProblemException.TooLarge($"The encoded records exceed {call.Limits.MaxRequestBytes} bytes.");
            call.Reserve(bytes.Length);
            return bytes;
        }
    }

    private static ProblemException Rejection(int index, Problem cause) => new(
        cause.Status, cause.Code, $"records[{index}]: {cause.Detail.TrimEnd('.')}. Nothing was written.", cause.Remedy);

    private static TResult[] Each<T, TResult>(IReadOnlyList<T> records, Func<T, TResult> convert)
    {
        var results = new TResult[records.Count];
        int index = 0;
        try
        {
            for (; index < results.Length; index++)
                results[index] = convert(records[index]);
            return results;
        }
        catch (ProblemException e)
        {
            throw Rejection(index, Problem.From(e)!);
        }
    }

    private static ProblemException Failure(int first, RouteError cause, ItemResult[] results)
    {
        ProblemException problem = KafkaErrors.Of(cause);
        if (cause.Code == ErrorCode.PolicyViolation)
            problem = new ProblemException(429, problem.Code, problem.Message, "Retry later, or raise the limit.");
        int written = results.Count(result => result.Status == ItemResult.Succeeded);
        return new ProblemException(
            problem.Status, problem.Code,
            $"{written} of {results.Length} records were acknowledged. records[{first}]: {problem.Message}",
            $"{problem.Remedy} Resend the 'failed' records; resending an 'unknown' one may duplicate it.")
        {
            Cause = cause.Cause,
            Results = results,
        };
    }
}

internal sealed record ProduceResult(IReadOnlyList<RecordOffset> Offsets);

internal sealed record RecordOffset(int Partition, long Offset);
