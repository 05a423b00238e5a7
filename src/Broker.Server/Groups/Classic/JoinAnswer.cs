using Broker.Protocol;

namespace Broker.Server.Groups.Classic;

/// <summary>The result of JoinGroup: the member's new generation, or an error.</summary>
internal sealed record JoinAnswer
{
    public required ErrorCode Error { get; init; }

    /// <summary>With MEMBER_ID_REQUIRED, the id that the client must retry with.</summary>
    public required string MemberId { get; init; }

    /// <summary>-1 with an error.</summary>
    public int Generation { get; init; } = -1;

    public string? ProtocolType { get; init; }

    public string? ProtocolName { get; init; }

    public string LeaderId { get; init; } = "";

    /// <summary>The leader must not compute an assignment, because the current one stays valid (KIP-814).</summary>
    public bool SkipAssignment { get; init; }

    /// <summary>All members in the leader's response, and empty in the other responses.</summary>
    public IReadOnlyList<JoinedMember> Members { get; init; } = [];

    public static JoinAnswer Refuse(ErrorCode error, string memberId) => new() { Error = error, MemberId = memberId };
}
