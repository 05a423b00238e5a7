using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Access;

namespace Broker.Server.Handlers.Quotas;

/// <summary>AlterClientQuotas, versions 0 and 1. Each entry is applied whole or not at all.</summary>
internal sealed class AlterClientQuotasHandler(QuotaService quotas)
    : MessageHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>(ApiKey.AlterClientQuotas)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<AlterClientQuotasRequest, AlterClientQuotasResponse> exchange, RequestContext context)
    {
        (AlterClientQuotasRequest request, AlterClientQuotasResponse response) =
            (exchange.Request, exchange.Response);
        foreach (AlterClientQuotasRequest.EntryData entry in request.Entries)
        {
            AlterClientQuotasResponse.EntryData result = response.Entries.Add();
            foreach (AlterClientQuotasRequest.EntityData part in entry.Entity)
                result.Entity.Add(new() { EntityType = part.EntityType, EntityName = part.EntityName });
            (result.ErrorCode, result.ErrorMessage) = await quotas.AlterAsync(
                context.Call,
                QuotaEntity.FromComponents(entry.Entity.Select(part => (part.EntityType, part.EntityName))) ?? default,
                [.. entry.Ops.Select(op => (op.Key, op.Remove ? (double?)null : op.Value))],
                request.ValidateOnly);
        }

        return true;
    }
}
