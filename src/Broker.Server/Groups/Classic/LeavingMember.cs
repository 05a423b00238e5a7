namespace Broker.Server.Groups.Classic;

/// <summary>A member that leaves, or that an operator removes (LeaveGroup).</summary>
/// <param name="MemberId">Empty to identify the member by instance id alone.</param>
/// <param name="InstanceId">Null: not a static member.</param>
internal readonly record struct LeavingMember(string MemberId, string? InstanceId);
