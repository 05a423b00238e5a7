using System.ComponentModel;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Client quotas.</summary>
internal static class QuotaEndpoints
{
    private static readonly string[] Limits =
    [
        ClientQuota.ProducerByteRate, ClientQuota.ConsumerByteRate, ClientQuota.RequestPercentage,
        ClientQuota.ControllerMutationRate, ClientQuota.ConnectionCreationRate,
    ];

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder quotas = api.MapGroup("").WithTags("Quotas");
        quotas.MapGet("/quotas", ListAsync).WithName("listQuotas").WithSummary("List quotas by entity");
        quotas.MapPatch("/quotas", AlterAsync).Accepts<EntityQuotas>(JsonBody.MediaType)
            .WithName("alterQuotas").WithSummary("Set or remove quotas of one entity");
    }

    internal static async Task<Page<EntityQuotas>> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending)
    {
        var (error, quotas) = await call.RunAsync(caller => call.Services.QuotaService.ListAsync(caller));
        AdminException.ThrowIfFailed(error);
        IEnumerable<IGrouping<QuotaEntity, ClientQuota>> entities = quotas
            .Where(each => Paging.Matches(each.Entity.ToString(), search)).GroupBy(each => each.Entity);
        var sorting = new Sorting<IGrouping<QuotaEntity, ClientQuota>>(sort, descending)
            .Text("user", each => each.Key.User).Text("client_id", each => each.Key.ClientId)
            .Text("ip", each => each.Key.Ip);
        foreach (string key in Limits)
            sorting.Number(key, each => each.FirstOrDefault(quota => quota.Key == key)?.Value);
        return sorting.PageOf(entities, each => $"{each.Key.User}\n{each.Key.ClientId}\n{each.Key.Ip}", after, limit)
            .Select(each => new EntityQuotas(
                each.ToDictionary(quota => quota.Key, double? (quota) => quota.Value),
                each.Key.User, each.Key.ClientId, each.Key.Ip));
    }

    internal static async Task<NoContent> AlterAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.AlterConfigs);
        EntityQuotas change = await JsonBody.ReadAsync(call, ApiJson.Default.EntityQuotas);
        if (change.Limits.Count == 0)
            throw ProblemException.Invalid("'limits' is empty.", "Send a limit, such as producer_byte_rate.");

        QuotaEntity entity = new(change.User, change.ClientId, change.Ip);
        return await call.ChangeAsync(caller => call.Services.QuotaService.AlterAsync(
            caller, entity, [.. change.Limits.Select(limit => (limit.Key, limit.Value))], validateOnly: false));
    }
}

internal sealed record EntityQuotas(
    [property: Description("Limits by Kafka's quota name. Null removes one.")] Dictionary<string, double?> Limits,
    [property: Description("A name, or <default> for each one without its own quota.")] string? User = null,
    string? ClientId = null,
    string? Ip = null);
