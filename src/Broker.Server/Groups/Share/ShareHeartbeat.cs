namespace Broker.Server.Groups.Share;

/// <summary>A share group member's heartbeat. A null field is unchanged since the last one.</summary>
internal sealed record ShareHeartbeat(
    string MemberId, int Epoch, string ClientId, string ClientHost, string? RackId, IReadOnlyList<string>? Topics)
{
    public const int JoinEpoch = 0;
    public const int LeaveEpoch = -1;
}
