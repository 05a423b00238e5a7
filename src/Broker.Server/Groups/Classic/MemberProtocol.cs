namespace Broker.Server.Groups.Classic;

/// <summary>An assignment protocol that a member supports, with its metadata for the group leader.</summary>
/// <param name="Name">The assignor's name, such as range or cooperative-sticky.</param>
/// <param name="Metadata">Opaque bytes. The group retains them: never a slice of a request's frame.</param>
internal readonly record struct MemberProtocol(string Name, ReadOnlyMemory<byte> Metadata);
