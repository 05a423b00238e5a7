namespace Broker.Server.Groups.Classic;

/// <summary>A member as listed in the leader's JoinGroup response.</summary>
/// <param name="MemberId">The id that the leader uses in the assignment.</param>
/// <param name="InstanceId">Null: not a static member.</param>
/// <param name="Metadata">The member's metadata for the selected protocol.</param>
internal readonly record struct JoinedMember(string MemberId, string? InstanceId, ReadOnlyMemory<byte> Metadata);
