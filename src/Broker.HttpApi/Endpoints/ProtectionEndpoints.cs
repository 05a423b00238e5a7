using System.ComponentModel;
using System.Text.Json;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Queues;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Security;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Protections, and the dry run of changes.</summary>
internal static class ProtectionEndpoints
{
    private const int MaxChanges = 1000;
    private const int MaxWarnings = 5;
    private const int MaxWarningLength = 600;

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder group = api.MapGroup("").WithTags("Protections");
        group.MapGet("/protections", ListAsync)
            .WithName("listProtections").WithSummary("List the protected names and prefixes");
        group.MapPut("/protections/{name}", AddAsync)
            .WithName("addProtection").WithSummary("Refuse every change that would discard data of a name or prefix");
        group.MapDelete("/protections/{name}", RemoveAsync)
            .WithName("removeProtection").WithSummary("Lift a protection");
        group.MapPost("/dry-run", ReviewAsync).Accepts<DryRunRequest>(JsonBody.MediaType)
            .WithName("reviewChanges").WithSummary("Show what changes would discard or affect, without making them");
    }

    /// <summary>Adds the warnings about new ACLs, virtual hosts or teams to the response's headers.</summary>
    public static async Task WarnAsync(ApiCall call, IEnumerable<ProposedChange> created)
    {
        try
        {
            ReviewChangesResponse found = await call.RunAsync(ProtectionOperations.Review, new([.. created]));
            foreach (string text in found.Reviews.SelectMany(each => each.Warnings).Distinct().Take(MaxWarnings))
            {
                string ascii = string.Concat(text.Take(MaxWarningLength).Select(c => c is < ' ' or > '~' ? '?' : c));
                call.Http.Response.Headers.Append("X-Warning", ascii);
            }
        }
        catch (AdminException)
        {
            // The change has succeeded, and may have removed the caller's own access.
        }
    }

    internal static async Task<Page<ProtectionInfo>> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending)
    {
        IEnumerable<ProtectionInfo> all =
            from each in (await call.RunAsync(ProtectionOperations.List, new())).Protections
            where Paging.Matches(each.Protection.Name, search)
            select new ProtectionInfo(each.Protection.Name, each.Protection.IsPrefix, each.Topics);
        return new Sorting<ProtectionInfo>(sort, descending)
            .Text("name", each => each.Name).Number("prefixed", each => each.Prefixed ? 1 : 0)
            .Number("topics", each => each.Topics)
            .PageOf(all, each => each.Prefixed ? $"{each.Name}*" : each.Name, after, limit);
    }

    internal static async Task<ProtectionInfo> AddAsync(ApiCall call, string name, bool? prefixed)
    {
        // Ignoring {"prefixed": true} would protect much less than the caller expects.
        if (call.Http.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true })
            throw ProblemException.Invalid("This route takes no body.", "For a prefix, add ?prefixed=true.");
        var protection = new Protection(name, prefixed == true);
        var added = await call.ConfirmAsync(call.RunAsync(ProtectionOperations.Add, new(protection)));
        return new(name, protection.IsPrefix, added.Topics);
    }

    internal static async Task<NoContent> RemoveAsync(ApiCall call, string name, bool? prefixed)
    {
        var protection = new Protection(name, prefixed == true);
        return (await call.ConfirmAsync(call.RunAsync(ProtectionOperations.Remove, new(protection)))).Changed
            ? TypedResults.NoContent()
            : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"There is no protection of {protection}.");
    }

    internal static async Task<ReviewChangesResponse> ReviewAsync(ApiCall call)
    {
        DryRunRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.DryRunRequest);
        IEnumerable<ProposedChange> changes = Inputs.Items("changes", request.Changes, MaxChanges)
            .Select(each => new ProposedChange(
                each.Action, each.Kind, each.Name, each.ToConfigs(), each.Acl?.ToBinding())
            {
                Host = each.Host,
                ExchangeDefinition = each.ExchangeDefinition,
                QueueDefinition = each.QueueDefinition,
                BindingDefinition = each.BindingDefinition,
                PolicyDefinition = each.PolicyDefinition,
                SkipsUsage = each.SkipsUsage,
            });
        ReviewChangesResponse found = await call.RunAsync(ProtectionOperations.Review, new([.. changes]));
        return new([.. found.Reviews.Select(each =>
            each.Refusal is { } text ? each with { Refusal = ProtectionVisibility.WithoutCommands(text) } : each)]);
    }
}

internal sealed record ProtectionInfo(
    string Name, bool Prefixed, [property: Description("The topics and queues that it covers.")] int Topics);

internal sealed record CoveringProtection(string Name, bool Prefixed)
{
    /// <summary>A protection that the caller may not see has the name <c>(hidden)</c>.</summary>
    public static CoveringProtection[] Of(ApiCall call, string topic) =>
    [
        .. ProtectedNames.Covering(call.Services.Cluster.Image, topic).Select(each => new CoveringProtection(
            call.Services.Authorizer.CanSeeProtection(call.Context, each.Name, [topic]) ? each.Name : "(hidden)",
            each.IsPrefix)),
    ];
}

internal sealed record DryRunRequest(IReadOnlyList<DryRunChange> Changes);

internal sealed record DryRunChange(
    [property: Description("delete, purge, configure or create.")] string Action,
    [property: Description(
        "topic, queue, group, broker, vhost, team, acl, exchange, declared-queue, binding, policy or operator-policy.")]
    string Kind,
    [property: Description("Empty for the configs of all brokers, for an ACL, and with a definition.")]
    string Name = "",
    [property: Description("For configure. A null value resets a config.")]
    Dictionary<string, JsonElement>? Configs = null,
    Acl? Acl = null,
    [property: Description("The virtual host of the exchange, declared queue or policy to delete.")]
    string? Host = null,
    [property: Description("The exchange to create.")] ExchangeDefinition? ExchangeDefinition = null,
    [property: Description("The declared queue to create.")] QueueDefinition? QueueDefinition = null,
    [property: Description("The binding to create or delete.")] BindingDefinition? BindingDefinition = null,
    [property: Description("The policy to create or replace.")] PolicyDefinition? PolicyDefinition = null,
    [property: Description("For a deletion: do not look up its readers and consumers.")] bool SkipsUsage = false,
    [property: Description("For configure, instead of configs: the body that would change a queue.")]
    QueueChange? QueueChange = null)
{
    public IReadOnlyDictionary<string, string?>? ToConfigs() => (Configs, QueueChange) switch
    {
        (null, _) => QueueChange?.ToConfigs(),
        (_, null) => ConfigEndpoints.ValuesOf(Configs),
        _ => throw ProblemException.Invalid("A change has both configs and queueChange.", "Send only one."),
    };
}
