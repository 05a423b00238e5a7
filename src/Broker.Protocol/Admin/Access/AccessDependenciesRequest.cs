namespace Broker.Protocol.Admin.Access;

/// <summary>Selects the work that depends on ACLs.</summary>
/// <param name="Principal">Such as <c>User:alice</c>; null for all users.</param>
internal sealed record AccessDependenciesRequest(string? Principal = null);
