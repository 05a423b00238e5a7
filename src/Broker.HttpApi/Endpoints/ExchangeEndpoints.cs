using System.ComponentModel;
using System.Security.Cryptography;
using System.Text.Json;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Security;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The virtual hosts, exchanges, declared queues, bindings and policies of AMQP 0-9-1.</summary>
internal static class ExchangeEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder group = api.MapGroup("").WithTags("Exchanges");
        group.MapGet("/vhosts", ListHostsAsync).WithName("listVirtualHosts").WithSummary("List virtual hosts");
        group.MapPost("/vhosts", CreateHostAsync).Accepts<VirtualHostDefinition>(JsonBody.MediaType)
            .WithName("createVirtualHost").WithSummary("Create a virtual host");
        group.MapDelete("/vhosts/{name}", DeleteHostAsync).WithName("deleteVirtualHost")
            .WithSummary("Delete a virtual host that has no declared queues, with its exchanges");
        group.MapGet("/exchanges", ListExchangesAsync).WithName("listExchanges").WithSummary("List exchanges");
        group.MapPost("/exchanges", CreateExchangeAsync).Accepts<ExchangeDefinition>(JsonBody.MediaType)
            .WithName("createExchange").WithSummary("Create an exchange, unless an equivalent one exists");
        group.MapDelete("/exchanges/{name}", DeleteExchangeAsync)
            .WithName("deleteExchange").WithSummary("Delete an exchange; the source of a binding needs force");
        group.MapGet("/declared-queues", ListQueuesAsync)
            .WithName("listDeclaredQueues").WithSummary("List the queues of virtual hosts, including transient ones");
        group.MapPost("/declared-queues", DeclareQueueAsync).Accepts<QueueDefinition>(JsonBody.MediaType)
            .WithName("declareQueue").WithSummary("Create a queue with RabbitMQ's arguments and defaults");
        group.MapDelete("/declared-queues/{name}", DeleteQueueAsync).WithName("deleteDeclaredQueue")
            .WithSummary("Delete a queue; one that has messages needs force");
        group.MapGet("/bindings", ListBindingsAsync).WithName("listBindings").WithSummary("List bindings");
        group.MapPost("/bindings", BindAsync).Accepts<BindingDefinition>(JsonBody.MediaType)
            .WithName("bind").WithSummary("Bind a queue, exchange or topic to an exchange");
        group.MapPost("/bindings/delete", UnbindAsync).Accepts<BindingDefinition>(JsonBody.MediaType)
            .WithName("unbind").WithSummary("Remove the binding with exactly these fields");
        group.MapGet("/policies", ListPoliciesAsync).WithName("listPolicies")
            .WithSummary("List the policies and operator policies of queues and exchanges");
        group.MapPost("/policies", SetPolicyAsync).Accepts<PolicyDefinition>(JsonBody.MediaType)
            .WithName("setPolicy").WithSummary("Create or replace a policy; dryRun only reports its effect");
        group.MapDelete("/policies/{name}", DeletePolicyAsync).WithName("deletePolicy")
            .WithSummary("Delete a policy; dryRun only reports its effect");
    }

    internal static async Task<Page<VirtualHostDefinition>> ListHostsAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending) =>
        new Sorting<VirtualHostDefinition>(sort, descending)
            .Text("name", each => each.Name).Text("prefix", each => each.Prefix)
            .PageOf(
                (await ListAsync(call, null, new(DefinitionKinds.None))).VirtualHosts
                    .Where(each => Paging.Matches(each.Name, search)),
                each => each.Name, after, limit);

    internal static async Task<Page<ExchangeDefinition>> ListExchangesAsync(
        ApiCall call, string? virtualHost, bool? builtIn, string? search, string? after, int? limit, string? sort,
        bool? descending, bool? usage) =>
        new Sorting<ExchangeDefinition>(sort, descending)
            .Text("name", each => each.Name).Text("virtual_host", each => each.VirtualHost)
            .Text("type", each => each.Type).Number("published", each => each.Rates?.Published)
            .Number("routed", each => each.Rates?.Routed).Number("unroutable", each => each.Rates?.Unroutable)
            .PageOf(
                (await ListAsync(
                    call, virtualHost, new(DefinitionKinds.Exchanges),
                    hasRates: usage == true || sort is "published" or "routed" or "unroutable")).Exchanges
                    .Where(each => (builtIn == true || !each.IsBuiltIn) && Paging.Matches(each.Name, search)),
                each => KeyOf(each.VirtualHost, each.Name), after, limit);

    internal static async Task<Page<QueueDefinition>> ListQueuesAsync(
        ApiCall call, string? virtualHost, string? search, string? after, int? limit, string? sort, bool? descending) =>
        new Sorting<QueueDefinition>(sort, descending)
            .Text("name", each => each.Name).Text("virtual_host", each => each.VirtualHost)
            .Text("topic", each => each.Topic)
            .PageOf(
                (await ListAsync(call, virtualHost, new(DefinitionKinds.Queues))).Queues
                    .Where(each => Paging.Matches(each.Name, search)),
                each => KeyOf(each.VirtualHost, each.Name), after, limit);

    internal static async Task<Page<BindingDefinition>> ListBindingsAsync(
        ApiCall call, string? virtualHost, string? search, string? after, int? limit, string? sort, bool? descending) =>
        PageOf(
            (await ListAsync(call, virtualHost, new(DefinitionKinds.Bindings))).Bindings
                .Where(each => Paging.Matches(each.Source, search) || Paging.Matches(each.Destination, search)),
            new(sort, descending), after, limit);

    /// <summary>A binding can name a queue as a queue of its virtual host, or by its topic.</summary>
    internal static async Task<Page<BindingDefinition>> ListBindingsToAsync(
        ApiCall call, string group, string? after, int? limit, string? sort, bool? descending)
    {
        call.Require(AclOperation.Describe, Resource.Group(group));
        ClusterImage image = call.Services.Cluster.Image;
        List<BindingDefinition> bindings = [];
        if (image.FindQueue(group) is { } queue)
        {
            foreach ((string host, string name) in
                image.Topology.BindingsTo(queue.Id).Select(each => (each.VirtualHost, each.Destination)).Distinct())
            {
                TopologyDefinitions listed = await ListAsync(call, host, new(DefinitionKinds.Bindings, name));
                bindings.AddRange(listed.Bindings.Where(each => each.DestinationType switch
                {
                    BindingDefinition.Queue => image.FindQueue(host, each.Destination)?.Id == queue.Id,
                    BindingDefinition.Topic => each.Destination == group,
                    _ => false,
                }));
            }
        }

        return PageOf(bindings, new(sort, descending), after, limit);
    }

    internal static async Task<Page<PolicyDefinition>> ListPoliciesAsync(
        ApiCall call, string? virtualHost, string? search, string? after, int? limit, string? sort, bool? descending) =>
        new Sorting<PolicyDefinition>(sort, descending)
            .Text("name", each => each.Name).Text("virtual_host", each => each.VirtualHost)
            .Text("pattern", each => each.Pattern).Text("apply_to", each => each.ApplyTo)
            .Number("priority", each => (double)each.Priority - int.MinValue)
            .PageOf(
                (await ListAsync(call, virtualHost, new(DefinitionKinds.Policies))).Policies
                    .Where(each => Paging.Matches(each.Name, search)),
                each => KeyOf(each.VirtualHost, each.Name, $"{each.IsOperator}"), after, limit);

    internal static async Task<PolicyEffect> SetPolicyAsync(ApiCall call, bool? dryRun) => await ChangeAsync(
        call, new([await JsonBody.ReadAsync(call, ApiJson.Default.PolicyDefinition)], [], dryRun == true));

    internal static async Task<PolicyEffect> DeletePolicyAsync(
        ApiCall call, string name, bool? isOperator, bool? dryRun, string virtualHost = "/")
    {
        PolicyName policy = new(name, virtualHost, isOperator == true);
        return await ChangeAsync(call, new([], [policy], dryRun == true)) is { Existed: true } effect
            ? effect
            : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"There is no {policy}.");
    }

    internal static async Task<Declared> CreateHostAsync(ApiCall call)
    {
        VirtualHostDefinition host = await JsonBody.ReadAsync(call, ApiJson.Default.VirtualHostDefinition);
        Declared declared = await DeclareAsync(call, ExchangeOperations.DeclareHost, host);
        await ProtectionEndpoints.WarnAsync(call, [new(ProposedChange.Create, ProposedChange.VirtualHost, host.Name)]);
        return declared;
    }

    internal static async Task<Declared> CreateExchangeAsync(ApiCall call) => await DeclareAsync(
        call, ExchangeOperations.Declare, await JsonBody.ReadAsync(call, ApiJson.Default.ExchangeDefinition));

    internal static async Task<Declared> DeclareQueueAsync(ApiCall call) => await DeclareAsync(
        call, ExchangeOperations.DeclareQueue, await JsonBody.ReadAsync(call, ApiJson.Default.QueueDefinition));

    internal static async Task<Declared> BindAsync(ApiCall call) => await DeclareAsync(
        call, ExchangeOperations.Bind, await JsonBody.ReadAsync(call, ApiJson.Default.BindingDefinition));

    internal static Task<NoContent> DeleteHostAsync(ApiCall call, string name) =>
        DeleteAsync(call, ExchangeOperations.DeleteHost, new(name), $"vhost '{name}'");

    internal static Task<NoContent> DeleteExchangeAsync(
        ApiCall call, string name, bool? force, string virtualHost = "/") => DeleteAsync(
        call, ExchangeOperations.Delete, new(name, virtualHost, force == true),
        TopologyNames.OfExchange(virtualHost, name));

    internal static Task<NoContent> DeleteQueueAsync(
        ApiCall call, string name, bool? force, string virtualHost = "/") => DeleteAsync(
        call, ExchangeOperations.DeleteQueue, new(name, virtualHost, force == true),
        TopologyNames.OfQueue(virtualHost, name));

    internal static async Task<NoContent> UnbindAsync(ApiCall call) => await DeleteAsync(
        call, ExchangeOperations.Unbind, await JsonBody.ReadAsync(call, ApiJson.Default.BindingDefinition),
        "binding with this source, destination, routing key and arguments");

    private static Page<BindingDefinition> PageOf(
        IEnumerable<BindingDefinition> bindings, Sorting<BindingDefinition> sorting, string? after, int? limit) =>
        sorting.Text("source", each => each.Source).Text("virtual_host", each => each.VirtualHost)
            .Text("destination", each => each.Destination).Text("routing_key", each => each.RoutingKey)
            .PageOf(
                bindings,
                each => KeyOf(each.VirtualHost, each.Source, each.Destination, each.DestinationType, MatchOf(each)),
                after, limit);

    private static string KeyOf(params string[] parts) => string.Join(',', parts.Select(Uri.EscapeDataString));

    // Arguments can be too long for a URL.
    private static string MatchOf(BindingDefinition binding) => binding.Arguments is null
        ? $"={binding.RoutingKey}"
        : Convert.ToHexString(
            SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(binding, ApiJson.Default.BindingDefinition)), 0, 8);

    private static async Task<PolicyEffect> ChangeAsync(ApiCall call, ChangePoliciesRequest request)
    {
        var change = ExplainAsync(call.RunAsync(ExchangeOperations.ChangePolicies, request));
        return (await (request.ValidateOnly ? change : call.ConfirmAsync(change))).Effects[0];
    }

    private static Task<TopologyDefinitions> ListAsync(
        ApiCall call, string? host, DefinitionFilter filter, bool hasRates = false) => ExplainAsync(call.RunAsync(
        ExchangeOperations.List, new(host) { Filter = filter, IncludesRates = hasRates, IncludesPolicyValues = true }));

    private static async Task<Declared> DeclareAsync<T>(
        ApiCall call, AdminOperation<DeclareRequest<T>, DeclarationResponse> operation, T definition)
        where T : class => new((await ExplainAsync(call.RunAsync(operation, new(definition)))).Changed);

    private static async Task<NoContent> DeleteAsync<T>(
        ApiCall call, AdminOperation<T, DeclarationResponse> operation, T request, string subject)
        where T : class => (await ExplainAsync(call.RunAsync(operation, request))).Changed
        ? TypedResults.NoContent()
        : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"There is no {subject}.");

    // The operations report anything missing with the code of a topic, whose remedy would mislead.
    public static async Task<T> ExplainAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (AdminException missing) when (missing.Code == ErrorCode.UnknownTopicOrPartition)
        {
            throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"Not found: {missing.Message}.");
        }
    }
}

internal sealed record Declared([property: Description("False if an equivalent one existed.")] bool Created);
