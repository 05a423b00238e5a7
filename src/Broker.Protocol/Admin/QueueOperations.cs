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

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(CreateQueueRequest))]
[JsonSerializable(typeof(CreateQueueResponse))]
internal sealed partial class QueueJson : JsonSerializerContext;
