namespace Broker.Server.Groups.Classic;

/// <summary>A SyncGroup request. The leader's request carries the assignments of all members.</summary>
internal sealed record SyncAsk
{
    public required MemberClaim Claim { get; init; }

    /// <summary>Null before SyncGroup v5 (KIP-559), and then not validated.</summary>
    public string? ProtocolType { get; init; }

    /// <summary>Null before SyncGroup v5 (KIP-559), and then not validated.</summary>
    public string? ProtocolName { get; init; }

    /// <summary>Used only from the leader. A member that is not listed gets an empty assignment.</summary>
    public IReadOnlyList<MemberAssignment> Assignments { get; init; } = [];
}
