using System.Text.Json.Serialization;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Why a change is refused, with the message for its caller.</summary>
internal sealed record Refusal(RefusalReason Reason, string Message)
{
    /// <inheritdoc cref="ErrorCause.Subject"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Subject { get; init; }

    public static Refusal OfConfig(string config, string message) =>
        new(RefusalReason.InvalidConfig, message) { Subject = config };

    public ErrorCause ToCause() => new(Reason, Subject);
}
