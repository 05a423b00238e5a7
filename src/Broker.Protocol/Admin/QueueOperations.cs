using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin;

/// <summary>The admin operations on queues and share groups.</summary>
internal static class QueueOperations
{
    public static AdminOperation<CreateQueueRequest, CreateQueueResponse> Create { get; } =
        new("CreateQueue", QueueJson.Default.CreateQueueRequest, QueueJson.Default.CreateQueueResponse)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<DeleteQueueRequest, DeleteQueueResponse> Delete { get; } =
        new("DeleteQueue", QueueJson.Default.DeleteQueueRequest, QueueJson.Default.DeleteQueueResponse)
        {
            IsIdempotent = true,
            AsRetry = request => request with { IsRetry = true },
        };

    public static AdminOperation<SafeDefaultsRequest, SafeDefaultsResponse> ApplySafeDefaults { get; } =
        new("ApplySafeDefaults", QueueJson.Default.SafeDefaultsRequest, QueueJson.Default.SafeDefaultsResponse)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<QueueUsageRequest, QueueUsage> DescribeUsage { get; } =
        new("DescribeQueueUsage", QueueJson.Default.QueueUsageRequest, QueueJson.Default.QueueUsage)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<ListQueuesRequest, QueuePage> List { get; } =
        new("ListQueues", QueueJson.Default.ListQueuesRequest, QueueJson.Default.QueuePage)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<QueueNameRequest, QueueName> DescribeName { get; } =
        new("DescribeQueueName", QueueJson.Default.QueueNameRequest, QueueJson.Default.QueueName)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<ReleaseJobsRequest, ReleaseJobsResponse> Release { get; } =
        new("ReleaseJobs", QueueJson.Default.ReleaseJobsRequest, QueueJson.Default.ReleaseJobsResponse)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<ConfigureQueueRequest, ConfigureQueueResponse> Configure { get; } =
        new("ConfigureQueue", QueueJson.Default.ConfigureQueueRequest, QueueJson.Default.ConfigureQueueResponse)
        {
            IsIdempotent = true,
        };

    /// <summary>It is not idempotent: a repeat would discard the jobs that have arrived since.</summary>
    public static AdminOperation<PurgeJobsRequest, PurgeJobsResponse> Purge { get; } =
        new("PurgeJobs", QueueJson.Default.PurgeJobsRequest, QueueJson.Default.PurgeJobsResponse);

    public static AdminOperation<TrimQueueRequest, TrimQueueResponse> Trim { get; } =
        new("TrimQueue", QueueJson.Default.TrimQueueRequest, QueueJson.Default.TrimQueueResponse)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<PeekJobsRequest, PeekJobsResponse> Peek { get; } =
        new("PeekJobs", QueueJson.Default.PeekJobsRequest, QueueJson.Default.PeekJobsResponse)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<RedriveStepRequest, RedriveResponse> Redrive { get; } =
        new("Redrive", QueueJson.Default.RedriveStepRequest, QueueJson.Default.RedriveResponse)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<RedriveRecordRequest, RedriveResponse> RedriveRecord { get; } =
        new("RedriveRecord", QueueJson.Default.RedriveRecordRequest, QueueJson.Default.RedriveResponse);
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(CreateQueueRequest))]
[JsonSerializable(typeof(CreateQueueResponse))]
[JsonSerializable(typeof(DeleteQueueRequest))]
[JsonSerializable(typeof(DeleteQueueResponse))]
[JsonSerializable(typeof(SafeDefaultsRequest))]
[JsonSerializable(typeof(SafeDefaultsResponse))]
[JsonSerializable(typeof(QueueUsageRequest))]
[JsonSerializable(typeof(QueueUsage))]
[JsonSerializable(typeof(ListQueuesRequest))]
[JsonSerializable(typeof(QueuePage))]
[JsonSerializable(typeof(QueueNameRequest))]
[JsonSerializable(typeof(QueueName))]
[JsonSerializable(typeof(ReleaseJobsRequest))]
[JsonSerializable(typeof(ReleaseJobsResponse))]
[JsonSerializable(typeof(ConfigureQueueRequest))]
[JsonSerializable(typeof(ConfigureQueueResponse))]
[JsonSerializable(typeof(PurgeJobsRequest))]
[JsonSerializable(typeof(PurgeJobsResponse))]
[JsonSerializable(typeof(TrimQueueRequest))]
[JsonSerializable(typeof(TrimQueueResponse))]
[JsonSerializable(typeof(PeekJobsRequest))]
[JsonSerializable(typeof(PeekJobsResponse))]
[JsonSerializable(typeof(RedriveStepRequest))]
[JsonSerializable(typeof(RedriveRecordRequest))]
[JsonSerializable(typeof(RedriveResponse))]
internal sealed partial class QueueJson : JsonSerializerContext;
