namespace Broker.Protocol.Admin.Access;

/// <summary>The work that depends on ACLs.</summary>
/// <param name="Dependencies">At most 1,000, the denied ones first.</param>
internal sealed record AccessDependenciesResponse(IReadOnlyList<AccessDependency> Dependencies);
