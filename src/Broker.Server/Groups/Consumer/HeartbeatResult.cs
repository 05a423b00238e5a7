using Broker.Protocol;

namespace Broker.Server.Groups.Consumer;

/// <summary>The result of ConsumerGroupHeartbeat.</summary>
/// <param name="Message">Explains the error and the remedy. Null on success.</param>
/// <param name="Epoch">The member epoch to send from now on.</param>
/// <param name="Assigned">The member's whole assignment, or null if it equals what the member reported.</param>
internal sealed record HeartbeatResult(
    ErrorCode Error, string? Message, string MemberId, int Epoch, PartitionSet? Assigned)
{
    /// <summary>For a member of a streams group, the committed state after its heartbeat.</summary>
    public ConsumerGroup? Group { get; init; }

    public static HeartbeatResult Refuse(ErrorCode error, string memberId, string? message = null) =>
        new(error, message, memberId, 0, null);
}
