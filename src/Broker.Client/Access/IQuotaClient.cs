using Broker.Model.Quotas;

namespace Broker.Client.Access;

/// <summary>
/// Manages client quotas. Listing needs DescribeConfigs on the cluster, and changing needs AlterConfigs. Thread-safe.
/// </summary>
public interface IQuotaClient
{
    /// <summary>Lists all quotas.</summary>
    /// <exception cref="RequestException">The caller is not authorized.</exception>
    Task<IReadOnlyList<ClientQuota>> ListAsync(CancellationToken token = default);

    /// <summary>Sets or removes quotas of one entity, all or none. Its other quotas are kept.</summary>
    /// <param name="entity">The clients that the quotas apply to.</param>
    /// <param name="values">Limits by the keys of <see cref="ClientQuota"/>. A null value removes the quota.</param>
    /// <param name="token">Cancels the wait; the change may still be made.</param>
    /// <exception cref="RequestException">The change is invalid, or the caller is not authorized.</exception>
    Task AlterAsync(QuotaEntity entity, IReadOnlyDictionary<string, double?> values, CancellationToken token = default);
}
