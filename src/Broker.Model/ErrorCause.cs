using System.Text.Json.Serialization;

namespace Broker.Model;

/// <summary>The part of an error that code may decide by. The error's message is only for people.</summary>
/// <param name="Subject">The name of the resource or config that the error concerns, if that is known.</param>
internal sealed record ErrorCause(RefusalReason Reason, string? Subject = null)
{
    /// <summary>The value of a reason's field on the wire if the error has no cause.</summary>
    public const short NoReason = -1;

    /// <summary>Whether force overrides the refusal. Each interface adds the name of its own option.</summary>
    [JsonIgnore]
    public bool NeedsForce => Reason is RefusalReason.NotEmpty or RefusalReason.InUse;

    public static ErrorCause? FromWire(short reason, string? subject = null) =>
        reason == NoReason ? null : new((RefusalReason)reason, subject);

    public static (short Reason, string? Subject) ToWire(ErrorCause? cause) =>
        ((short?)cause?.Reason ?? NoReason, cause?.Subject);
}
