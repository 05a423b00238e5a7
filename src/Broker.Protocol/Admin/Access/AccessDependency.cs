namespace Broker.Protocol.Admin.Access;

/// <summary>A share group whose dead letters the broker copies with the permissions of a user.</summary>
/// <param name="Principal">The user who set the dead-letter topic, such as <c>User:alice</c>.</param>
/// <param name="Group">The queue or share group.</param>
/// <param name="IsDenied">Whether the user lacks a permission, so that dead letters stay pending.</param>
/// <param name="Description">The permissions that are used, or missing.</param>
/// <param name="Remedy">How to end the dependency on this user.</param>
internal sealed record AccessDependency(
    string Principal, string Group, bool IsDenied, string Description, string Remedy);
