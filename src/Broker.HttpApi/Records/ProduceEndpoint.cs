using Broker.Client;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Writes records with an idempotent producer, so that retries during a failover add no duplicates.</summary>
internal static class ProduceEndpoint
{
    public const int MaxRecords = 10_000;

    public static void Map(IEndpointRouteBuilder api) => api.MapPost("/topics/{topic}/records", ProduceAsync)
        .Accepts<NewRecords>(JsonBody.MediaType)
        .WithTags("Records").WithName("produce").WithSummary("Write records and wait until they are committed");

    internal static async Task<ProduceResult> ProduceAsync(ApiCall call, string topic)
    {
        call.Require(AclOperation.Write, Resource.Topic(topic));
        call.RequireQuota(ClientQuota.ProducerByteRate);
        using var body = new JsonBody(call);
        await body.ReceiveAsync(call.Limits.MaxRequestBytes);
        NewRecords request = body.Parse(ApiJson.Default.NewRecords, hasRecords: true);
        ProducerRecord[] records =
            Each(Inputs.Items("records", request.Records, MaxRecords), record => record.Decode(topic, body.Bytes));

        // Creates the topic if auto.create.topics.enable and the caller's ACLs allow it.
        if (call.Services.Cluster.Image.FindTopic(topic) is null)
            await call.Client.MetadataCache.RefreshForWriterAsync(topic, call.Token);
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Write);
        Each(records, record => Inputs.Partition(image, record.Partition ?? 0));
        await call.Lease.TrackAsync(image, call.Token);
        call.Charge(ClientQuota.ProducerByteRate, body.Bytes.Length);

        // Not cancelled by a disconnect: the records hold their memory until they have a result.
        Producer producer = call.Lease.Producer;
        Task<RecordPosition>[] sends = Array.ConvertAll(records, record => producer.SendAsync(record));
        await producer.FlushAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (Task send in sends)
            await send.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Array.TrueForAll(sends, send => send.IsCompletedSuccessfully))
            return new ProduceResult(Array.ConvertAll(sends, send => RecordOffset.Of(send.Result)));
        call.Lease.Retire();
        throw Failure(sends);
    }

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
            throw new ProblemException(
                e.Status, e.Code, $"records[{index}]: {e.Message} Nothing was written.", e.Remedy);
        }
    }

    private static ProblemException Failure(Task<RecordPosition>[] sends)
    {
        ItemResult[] results = Array.ConvertAll(sends, ResultOf);
        int first = Array.FindIndex(results, result => result.Status != ItemResult.Succeeded);
        Exception? cause = sends[first].Exception?.InnerException;
        ProblemException problem =
            KafkaErrors.Of((cause as RequestException)?.Code ?? ErrorCode.BrokerNotAvailable, cause?.Message);
        if (cause is RequestException { Code: ErrorCode.PolicyViolation })
            problem = new ProblemException(429, problem.Code, problem.Message, "Retry later, or raise the limit.");
        int written = results.Count(result => result.Status == ItemResult.Succeeded);
        return new ProblemException(
            problem.Status, problem.Code,
            $"{written} of {results.Length} records were acknowledged. records[{first}]: {problem.Message}",
            $"{problem.Remedy} Resend the 'failed' records; resending an 'unknown' one may duplicate it.")
        {
            Results = results,
        };
    }

    private static ItemResult ResultOf(Task<RecordPosition> send) => send.IsCompletedSuccessfully
        ? new(ItemResult.Succeeded, send.Result.Partition.Partition, send.Result.Offset.Value, null)
        : send.Exception?.InnerException is RequestException failure
            ? new(
                failure.MayHaveBeenWritten ? ItemResult.Unknown : ItemResult.Failed, failure.Partition?.Partition, null,
                ErrorText.NameOf(failure.Code))
            : new(ItemResult.Unknown, null, null, ErrorText.NameOf(ErrorCode.BrokerNotAvailable));
}

internal sealed record ProduceResult(IReadOnlyList<RecordOffset> Offsets);

internal sealed record RecordOffset(int Partition, long Offset)
{
    public static RecordOffset Of(RecordPosition position) => new(position.Partition.Partition, position.Offset.Value);
}
