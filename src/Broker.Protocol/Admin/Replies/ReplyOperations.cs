using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Replies;

/// <summary>The operations behind request and reply.</summary>
internal static class ReplyOperations
{
    /// <summary>Creates a temporary queue that expires once it has had no consumer for a minute.</summary>
    public static AdminOperation<ReplyQueueRequest, ReplyQueueResponse> Open { get; } =
        new("OpenReplyQueue", Json.ReplyQueueRequest, Json.ReplyQueueResponse) { IsIdempotent = true };

    public static AdminOperation<ReplyQueueRequest, ReplyQueueResponse> Close { get; } =
        new("CloseReplyQueue", Json.ReplyQueueRequest, Json.ReplyQueueResponse) { IsIdempotent = true };

    /// <summary>Never creates its destination. A retry can store the reply twice.</summary>
    public static AdminOperation<SendReplyRequest, SendReplyResponse> Send { get; } =
        new("SendReply", Json.SendReplyRequest, Json.SendReplyResponse) { IsIdempotent = true };

    private static ReplyJson Json => ReplyJson.Default;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ReplyQueueRequest))]
[JsonSerializable(typeof(ReplyQueueResponse))]
[JsonSerializable(typeof(SendReplyRequest))]
[JsonSerializable(typeof(SendReplyResponse))]
internal sealed partial class ReplyJson : JsonSerializerContext;
