using Broker.Model.Quotas;
using Broker.Protocol.Messages;

namespace Broker.Client.Access;

/// <summary>
/// Manages client quotas. Listing needs DescribeConfigs on the cluster, and changing needs AlterConfigs. Thread-safe.
/// </summary>
public sealed class QuotaClient : IQuotaClient
{
    private readonly AdminClient _admin;

    internal QuotaClient(AdminClient admin) => _admin = admin;

    /// <summary>Lists all quotas.</summary>
    /// <exception cref="RequestException">The caller is not authorized.</exception>
    public async Task<IReadOnlyList<ClientQuota>> ListAsync(CancellationToken token = default)
    {
        DescribeClientQuotasResponse response =
            await _admin.AskAnyAsync(new DescribeClientQuotasRequest(), token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "cannot list quotas", response.ErrorMessage);
        return
        [
            .. from entry in response.Entries ?? []
               let entity = QuotaEntity.FromComponents(entry.Entity.Select(part => (part.EntityType, part.EntityName)))
               where entity is not null
               from value in entry.Values
               select new ClientQuota(entity.GetValueOrDefault(), value.Key, value.Value),
        ];
    }

    /// <summary>Sets or removes quotas of one entity, all or none. Its other quotas are kept.</summary>
    /// <param name="entity">The clients that the quotas apply to.</param>
    /// <param name="values">Limits by the keys of <see cref="ClientQuota"/>. A null value removes the quota.</param>
    /// <param name="token">Cancels the wait; the change may still be made.</param>
    /// <exception cref="RequestException">The change is invalid, or the caller is not authorized.</exception>
    public async Task AlterAsync(
        QuotaEntity entity, IReadOnlyDictionary<string, double?> values, CancellationToken token = default)
    {
        AlterClientQuotasRequest request = new();
        AlterClientQuotasRequest.EntryData entry = request.Entries.Add();
        foreach ((string type, string? name) in entity.ToComponents())
            entry.Entity.Add(new() { EntityType = type, EntityName = name });
        foreach ((string key, double? value) in values)
            entry.Ops.Add(new() { Key = key, Value = value ?? 0, Remove = value is null });
        AlterClientQuotasResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        AlterClientQuotasResponse.EntryData result = response.Entries.Single();
        AdminClient.ThrowIfFailed(result.ErrorCode, $"cannot change the quotas of {entity}", result.ErrorMessage);
    }
}
