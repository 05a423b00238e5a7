using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin;

/// <summary>The admin operations that create and delete queues.</summary>
public static class QueueOperations
{
    public static AdminOperation<CreateQueueRequest, CreateQueueResponse> Create { get; } =
        new("CreateQueue", QueueJson.Default.CreateQueueRequest, QueueJson.Default.CreateQueueResponse)
        {
            IsIdempotent = true,
        };
}

/// <summary>Null selects the broker's default.</summary>
/// <param name="MaxBytes">The backlog limit per partition; -1 for none.</param>
/// <param name="Configs">Group and topic configs.</param>
/// <param name="ConvertTopic">Turns an existing topic into the queue.</param>
public sealed record CreateQueueRequest(
    string Name,
    int? Partitions = null,
    short? ReplicationFactor = null,
    long? MaxBytes = null,
    IReadOnlyDictionary<string, string?>? Configs = null,
    bool ConvertTopic = false);

/// <param name="Created">False if the queue already existed.</param>
public sealed record CreateQueueResponse(bool Created);

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(CreateQueueRequest))]
[JsonSerializable(typeof(CreateQueueResponse))]
internal sealed partial class QueueJson : JsonSerializerContext;
