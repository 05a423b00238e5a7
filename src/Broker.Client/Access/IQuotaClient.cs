using Broker.Model.Quotas;

namespace Broker.Client.Access;

/// <inheritdoc cref="QuotaClient"/>
public interface IQuotaClient
{
    /// <inheritdoc cref="QuotaClient.ListAsync"/>
    Task<IReadOnlyList<ClientQuota>> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="QuotaClient.AlterAsync"/>
    Task AlterAsync(QuotaEntity entity, IReadOnlyDictionary<string, double?> values, CancellationToken token = default);
}
