using System.ComponentModel;
using Broker.Client;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Deletes a topic's records and keeps the topic, with its configs and offsets.</summary>
internal static class PurgeEndpoint
{
    public static void Map(IEndpointRouteBuilder api) => api.MapPost("/topics/{topic}/purge", PurgeAsync)
        .Accepts<PurgeRequest>(JsonBody.MediaType)
        .WithTags("Records").WithName("purge").WithSummary("Delete all records, or those before an offset");

    internal static async Task<PurgeResult> PurgeAsync(ApiCall call, string topic)
    {
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Delete);
        PurgeRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.PurgeRequest);
        if (request is { Before: not null, Partition: null })
            throw ProblemException.Invalid("An offset belongs to one partition.", "Send partition with before.");

        TopicPartition[] partitions = request.Partition is { } only
            ? [new(topic, Inputs.Partition(image, only))]
            : [.. Enumerable.Range(0, image.Partitions.Count).Select(index => new TopicPartition(topic, index))];

        // All bounds come first: without a leader nothing is deleted, and later records are kept.
        var purged = new Destination(topic, image.Id, image.Partitions.Count, image.Settings.IsQueue);
        long[] starts = await ReadStart.LookUpAsync(call, purged, request.Partition, ReadPosition.Earliest);
        long[] ends = await ReadStart.LookUpAsync(call, purged, request.Partition, ReadPosition.Latest);
        if (request.Before is { } before)
            ends[0] = Inputs.InRange("before", before, 0, ends[0]);

        await call.Lease.TrackAsync(image, call.Token);
        long deleted = 0;
        for (int i = 0; i < partitions.Length; i++)
        {
            if (ends[i] <= starts[i])
                continue;
            try
            {
                await call.Client.Admin.DeleteRecordsAsync(partitions[i], new Offset(ends[i]), call.Token);
                deleted += ends[i] - starts[i];
            }
            catch (RequestException e) when (deleted > 0)
            {
                throw KafkaErrors.Of(e.Code, $"Only the partitions before {partitions[i]} were purged. {e.Message}");
            }
        }

        return new PurgeResult(deleted);
    }
}

internal sealed record PurgeRequest(
    [property: Description("Default: all.")] int? Partition = null,
    [property: Description("The first offset to keep. Default: the end of the log.")] long? Before = null);

internal sealed record PurgeResult(
    [property: Description("The number of offsets, which includes transaction markers.")] long Deleted);
