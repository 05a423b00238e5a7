using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Replies;

/// <param name="ReplyTo">The request's reply address: a topic or queue, also in the forms of AMQP 1.0.</param>
/// <param name="CorrelationId">At most 255 bytes reach an AMQP 0-9-1 consumer.</param>
/// <param name="Error">Why the request has failed, for the header <c>broker-reply-error</c>.</param>
/// <param name="RequestTopic">
/// Set if an AMQP 0-9-1 client sent the request. The address is then a queue in this topic's virtual host.
/// </param>
internal sealed record SendReplyRequest(
    string ReplyTo, byte[]? CorrelationId = null, string? Error = null, string? RequestTopic = null) : IAdminPayload
{
    [JsonIgnore]
    public ReadOnlyMemory<byte>? Payload { get; set; }
}
