using Broker.Model.Acls;
using Broker.Protocol.Admin.Access;

namespace Broker.Client.Access;

/// <inheritdoc cref="AclClient"/>
public interface IAclClient
{
    /// <inheritdoc cref="AclClient.ListAsync"/>
    Task<IReadOnlyList<AclBinding>> ListAsync(AclFilter? filter = null, CancellationToken token = default);

    /// <inheritdoc cref="AclClient.CreateAsync"/>
    Task CreateAsync(IReadOnlyList<AclBinding> acls, CancellationToken token = default);

    /// <inheritdoc cref="AclClient.DeleteAsync"/>
    Task<IReadOnlyList<AclBinding>> DeleteAsync(IReadOnlyList<AclFilter> filters, CancellationToken token = default);

    /// <inheritdoc cref="AclClient.ListDependenciesAsync"/>
    Task<IReadOnlyList<AccessDependency>> ListDependenciesAsync(
        string? principal = null, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ListDependenciesAsync)}.");
}
