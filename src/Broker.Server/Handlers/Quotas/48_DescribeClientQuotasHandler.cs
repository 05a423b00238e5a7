using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;

namespace Broker.Server.Handlers.Quotas;

/// <summary>DescribeClientQuotas, versions 0 and 1.</summary>
internal sealed class DescribeClientQuotasHandler(QuotaService quotas)
    : MessageHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(ApiKey.DescribeClientQuotas)
{
    private const sbyte Exact = 0;
    private const sbyte Default = 1;
    private const sbyte Any = 2;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<DescribeClientQuotasRequest, DescribeClientQuotasResponse> exchange, RequestContext context)
    {
        (DescribeClientQuotasRequest request, DescribeClientQuotasResponse response) =
            (exchange.Request, exchange.Response);
        ((response.ErrorCode, response.ErrorMessage), IEnumerable<ClientQuota> all) =
            await quotas.ListAsync(context.Call);
        if (response.ErrorCode == ErrorCode.None && Validate(request) is { } problem)
            (response.ErrorCode, response.ErrorMessage, all) = (ErrorCode.InvalidRequest, problem, []);
        foreach (IGrouping<QuotaEntity, ClientQuota> entity in
            all.Where(quota => Matches(request, quota.Entity)).GroupBy(quota => quota.Entity))
        {
            DescribeClientQuotasResponse.EntryData entry = response.Entries!.Add();
            foreach ((string type, string? name) in entity.Key.ToComponents())
                entry.Entity.Add(new() { EntityType = type, EntityName = name });
            foreach (ClientQuota quota in entity)
                entry.Values.Add(new() { Key = quota.Key, Value = quota.Value });
        }

        return true;
    }

    private static string? Validate(DescribeClientQuotasRequest request)
    {
        if (QuotaEntity.FromComponents(request.Components.Select(part => (part.EntityType, part.Match))) is null)
            return QuotaService.InvalidEntity;

        return request.Components.All(c => (c.MatchType, c.Match) is (Exact, not null) or (Default or Any, null))
            ? null
            : "Match type 0 needs a name, and types 1 and 2 take none.";
    }

    private static bool Matches(DescribeClientQuotasRequest request, QuotaEntity entity) =>
        (!request.Strict || entity.ToComponents().Count() == request.Components.Count)
        && request.Components.All(wanted => entity.ToComponents().Any(
            part => part.Type == wanted.EntityType && (wanted.MatchType == Any || part.Name == wanted.Match)));
}
