namespace Broker.Server.Groups.Classic;

/// <summary>The state of a group that survives a coordinator failover: its last assigned generation.</summary>
/// <param name="GroupId">The group id.</param>
/// <param name="Generation">Incremented by every completed rebalance.</param>
/// <param name="ProtocolType">Null if the group never had members.</param>
/// <param name="ProtocolName">Null if the group has no members.</param>
/// <param name="LeaderId">Null if the group has no members, or was just downgraded from the consumer protocol.</param>
/// <param name="Members">In join order.</param>
internal sealed record GroupMetadata(
    string GroupId,
    int Generation,
    string? ProtocolType,
    string? ProtocolName,
    string? LeaderId,
    IReadOnlyList<MemberMetadata> Members);
