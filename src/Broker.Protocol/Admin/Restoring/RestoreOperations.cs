using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Restoring;

/// <summary>The admin operations that restore a topic from the cluster's backup.</summary>
internal static class RestoreOperations
{
    /// <summary>Validates a restore, and changes nothing.</summary>
    public static AdminOperation<TopicRestoreRequest, TopicRestorePlan> Plan { get; } =
        new("PlanTopicRestore", RestoreJson.Default.TopicRestoreRequest, RestoreJson.Default.TopicRestorePlan)
        {
            IsIdempotent = true,
        };

    /// <summary>Returns when the topics are created. Their leaders then fill them.</summary>
    public static AdminOperation<TopicRestoreRequest, TopicRestorePlan> Start { get; } =
        new("StartTopicRestore", RestoreJson.Default.TopicRestoreRequest, RestoreJson.Default.TopicRestorePlan);

    public static AdminOperation<ListRestoresRequest, ListRestoresResponse> List { get; } =
        new("ListTopicRestores", RestoreJson.Default.ListRestoresRequest, RestoreJson.Default.ListRestoresResponse)
        {
            IsIdempotent = true,
        };
}

[JsonSourceGenerationOptions(
    Converters = [typeof(UtcTimeConverter)],
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TopicRestoreRequest))]
[JsonSerializable(typeof(TopicRestorePlan))]
[JsonSerializable(typeof(ListRestoresRequest))]
[JsonSerializable(typeof(ListRestoresResponse))]
[JsonSerializable(typeof(ListBackupsRequest))]
[JsonSerializable(typeof(BackupListing))]
[JsonSerializable(typeof(CreateBackupRequest))]
[JsonSerializable(typeof(BackupProgress))]
[JsonSerializable(typeof(PinBackupRequest))]
[JsonSerializable(typeof(BackupPin))]
internal sealed partial class RestoreJson : JsonSerializerContext;
