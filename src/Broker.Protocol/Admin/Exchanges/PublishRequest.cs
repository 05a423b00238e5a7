using System.Text.Json;
using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>A message for an exchange. Each text has at most 255 bytes.</summary>
/// <param name="Exchange">Empty for the default exchange, whose routing key is the name of a queue.</param>
/// <param name="Headers">A value keeps its JSON type.</param>
internal sealed record PublishRequest(
    string Exchange,
    string RoutingKey = "",
    string VirtualHost = VirtualHostDefinition.DefaultName,
    IReadOnlyDictionary<string, JsonElement>? Headers = null,
    string? ContentType = null,
    string? MessageId = null,
    string? CorrelationId = null,
    string? ReplyTo = null) : IAdminPayload
{
    /// <summary>The body, of at most 1 MiB. Null is an empty one.</summary>
    [JsonIgnore]
    public ReadOnlyMemory<byte>? Payload { get; set; }
}
