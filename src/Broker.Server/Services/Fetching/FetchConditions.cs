using Broker.Server.Security;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// What a read's result depends on, apart from the partition and the position. A session reads all its partitions again
/// when any of it changes.
/// </summary>
/// <param name="Metadata">Stands for the metadata image, which an idle session must not keep alive.</param>
/// <param name="Acls">The authorizer's version.</param>
/// <param name="Login">Compared by reference, because its roles can change when a client re-authenticates.</param>
/// <param name="MayRedirect">The preferred read replica follows the liveness of brokers, which wakes no waiter.</param>
internal readonly record struct FetchConditions(
    object Metadata, object? Acls, Principal Login, string Address, bool ReadCommitted, bool MayRedirect)
{
    public bool AreSameAs(in FetchConditions other) => this == other && ReferenceEquals(Login, other.Login);
}
