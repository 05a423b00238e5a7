using Broker.Model.Acls;

namespace Broker.Client.Access;

/// <summary>
/// Manages ACLs and role memberships. Listing needs Describe on the cluster, and changing needs Alter. A change is
/// committed on return and reaches all brokers moments later. Every call is safe to repeat. Thread-safe.
/// </summary>
public interface IAclClient
{
    /// <summary>Lists the ACLs that match the filter, or all of them.</summary>
    /// <exception cref="RequestException">The caller is not authorized, or the broker has no authorizer.</exception>
    Task<IReadOnlyList<AclBinding>> ListAsync(AclFilter? filter = null, CancellationToken token = default);

    /// <summary>Creates ACLs. Those that exist already are kept.</summary>
    /// <exception cref="RequestException">An ACL was rejected. The valid ones may have been created.</exception>
    Task CreateAsync(IReadOnlyList<AclBinding> acls, CancellationToken token = default);

    /// <summary>Deletes the ACLs that match any filter, and returns them. An empty filter matches all.</summary>
    /// <exception cref="RequestException">A filter was rejected. The valid ones may have been applied.</exception>
    Task<IReadOnlyList<AclBinding>> DeleteAsync(IReadOnlyList<AclFilter> filters, CancellationToken token = default);
}
