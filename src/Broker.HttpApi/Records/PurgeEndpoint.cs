using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Server.Admin;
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

    internal static async Task<PurgeResult> PurgeAsync(ApiCall call, string topic, bool? dryRun)
    {
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Delete);
        PurgeRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.PurgeRequest);
        if (request is { Before: not null, Partition: null })
            throw ProblemException.Invalid("An offset belongs to one partition.", "Send partition with before.");
        if (request is { Offsets: not null, Partition: not null })
            throw ProblemException.Invalid("The range is ambiguous.", "Send offsets without partition and before.");

        Dictionary<int, long?> ends = request switch
        {
            { Offsets: { } listed } => RecordPosition.ByPartition("offsets", listed, image)
                .ToDictionary(each => each.Key, long? (each) => each.Value),
            { Partition: { } index } => new() { [Inputs.Partition(image, index)] = request.Before },
            _ => Enumerable.Range(0, image.Partitions.Count).ToDictionary(index => index, long? (_) => null),
        };
        if (dryRun != true)
            return new(await call.RunAsync(caller => call.Admin.Topics.PurgeAsync(caller, topic, ends)));
        PurgedRange[] ranges = await call.RunAsync(caller => call.Admin.Topics.PlanPurgeAsync(caller, topic, ends));
        return new(ranges.Sum(each => each.Offsets)) { Ranges = ranges };
    }
}

internal sealed record PurgeRequest(
    [property: Description("Default: all.")] int? Partition = null,
    [property: Description("The first offset to keep. Default: the end of the log.")] long? Before = null,
    [property: Description("Instead of both: the first offset to keep in each of these partitions.")]
    IReadOnlyList<RecordPosition>? Offsets = null);

internal sealed record PurgeResult(
    [property: Description("The number of offsets, which includes transaction markers.")] long Deleted)
{
    [Description("For a dry run: what it would delete.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PurgedRange>? Ranges { get; init; }
}
