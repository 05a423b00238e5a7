using Broker.Model.Quotas;
using Broker.Protocol.Messages;

namespace Broker.Client.Access;

/// <inheritdoc cref="IQuotaClient"/>
internal sealed class QuotaClient : IQuotaClient
{
    private readonly AdminClient _admin;

    internal QuotaClient(AdminClient admin) => _admin = admin;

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
