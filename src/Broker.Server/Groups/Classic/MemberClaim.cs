namespace Broker.Server.Groups.Classic;

/// <summary>The member identity that a request presents, before validation.</summary>
/// <param name="MemberId">Empty if the client has none yet.</param>
/// <param name="InstanceId">Null unless the member is static (KIP-345).</param>
/// <param name="Generation">Negative for a non-member, which may commit offsets to an empty group.</param>
internal readonly record struct MemberClaim(string MemberId, string? InstanceId, int Generation);
