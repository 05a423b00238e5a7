namespace Broker.Server.Groups.Classic;

/// <summary>One member's assignment, as computed by the group leader.</summary>
/// <param name="MemberId">The member that receives it.</param>
/// <param name="Assignment">Opaque bytes. The group retains them: never a slice of a request's frame.</param>
internal readonly record struct MemberAssignment(string MemberId, ReadOnlyMemory<byte> Assignment);
