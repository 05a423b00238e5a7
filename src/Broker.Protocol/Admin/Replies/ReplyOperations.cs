using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Replies;

/// <summary>The operations behind request and reply. They need feature level 11.</summary>
public static class ReplyOperations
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

/// <param name="Id">Random. The queue's name is derived from it and the caller.</param>
public sealed record ReplyQueueRequest(Guid Id);

/// <param name="Changed">Whether this call created or deleted the queue.</param>
public sealed record ReplyQueueResponse(string Name, bool Changed);

/// <param name="ReplyTo">The request's reply address: a topic or queue, also in the forms of AMQP 1.0.</param>
/// <param name="CorrelationId">At most 255 bytes reach an AMQP 0-9-1 consumer.</param>
/// <param name="Error">Why the request has failed, for the header <c>broker-reply-error</c>.</param>
/// <param name="RequestTopic">
/// Set if an AMQP 0-9-1 client sent the request. The address is then a queue in this topic's virtual host.
/// </param>
public sealed record SendReplyRequest(
    string ReplyTo, byte[]? CorrelationId = null, string? Error = null, string? RequestTopic = null) : IAdminPayload
{
    [JsonIgnore]
    public ReadOnlyMemory<byte>? Payload { get; set; }
}

/// <param name="Delivered">False if the address does not exist, as after the requester has left.</param>
public sealed record SendReplyResponse(bool Delivered);

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ReplyQueueRequest))]
[JsonSerializable(typeof(ReplyQueueResponse))]
[JsonSerializable(typeof(SendReplyRequest))]
[JsonSerializable(typeof(SendReplyResponse))]
internal sealed partial class ReplyJson : JsonSerializerContext;
