using System.ComponentModel;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model.Acls;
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

        int? only = request.Partition is { } index ? Inputs.Partition(image, index) : null;
        return new(await call.RunAsync(caller => call.Admin.Topics.PurgeAsync(caller, topic, only, request.Before)));
    }
}

internal sealed record PurgeRequest(
    [property: Description("Default: all.")] int? Partition = null,
    [property: Description("The first offset to keep. Default: the end of the log.")] long? Before = null);

internal sealed record PurgeResult(
    [property: Description("The number of offsets, which includes transaction markers.")] long Deleted);
