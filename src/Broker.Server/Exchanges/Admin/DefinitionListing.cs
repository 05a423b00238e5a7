using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Configuration.Live;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>Lists the declarations that a caller may describe, also without a metadata leader. Thread-safe.</summary>
internal sealed class DefinitionListing(
    TopologyLog log, Authorizer authorizer, LiveOptions options,
    Func<CancellationToken, Task<Func<string, string, ExchangeRates>?>> survey)
{
    /// <summary>A generated name lets a user write to the queue, so only its creator and operators see it.</summary>
    public static bool Sees(Authorizer authorizer, in CallContext call, QueueDeclaration queue) =>
        queue.Kind.IsInMemory && TopologyNames.IsReserved(queue.Name)
            ? queue.Principal == $"{call.Principal}"
                || (authorizer.Allows(call, AclOperation.Describe, Resource.Cluster)
                    && authorizer.Allows(call, AclOperation.Describe, TopologyAccess.ResourceOf(queue)))
            : !queue.Kind.IsDeclared ? authorizer.CanSeeTopic(call, queue.Topic)
            : authorizer.Allows(call, AclOperation.Describe, TopologyAccess.ResourceOf(queue));

    public async Task<TopologyDefinitions> ListAsync(CallContext call, ListDefinitionsRequest request)
    {
        Func<string, string, ExchangeRates>? ratesOf = request.IncludesRates ? await survey(call.Cancellation) : null;
        await log.CatchUpAsync(call);
        ClusterImage image = log.Image;
        ExchangeTopology topology = image.Topology;
        if (request.VirtualHost is { } named && !topology.Hosts.ContainsKey(named))
            throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"no vhost '{named}'; check its name");

        DefinitionSelection selected = new(image, request, authorizer, call);
        return new(
            [
                .. from host in selected.Hosts()
                   let settings = topology.SettingsOf(host.Key)
                   select new VirtualHostDefinition(host.Key)
                   {
                       Prefix = host.Value,
                       DefaultQueueType = settings.DefaultQueueType,
                       Description = settings.Description,
                       Tags = settings.Tags,
                   },
            ],
            [.. selected.Exchanges.Select(each => Describe(each.Declaration, ratesOf))],
            [.. selected.Queues.Select(each => Describe(image, each, PolicyOf(each)))],
            [.. selected.Bindings().Select(Describe)])
        {
            Policies = [.. selected.Policies().Select(Describe)],
        };

        FieldTable PolicyOf(QueueDeclaration queue) =>
            request.IncludesPolicyValues ? PolicyArguments.Of(queue) : queue.Policy;
    }

    private static ExchangeDefinition Describe(
        ExchangeDeclaration exchange, Func<string, string, ExchangeRates>? ratesOf) => new(
        exchange.Name, exchange.Type, exchange.VirtualHost, exchange.IsDurable, exchange.IsAutoDelete,
        exchange.IsInternal, FieldJson.FromTable(exchange.Arguments))
        {
            IsBuiltIn = exchange.IsBuiltIn,
            AppliedPolicies = RuleListing.StatusOf(exchange.Applied),
            Settings = RuleListing.Of(exchange),
            Rates = ratesOf?.Invoke(exchange.VirtualHost, exchange.Name),
        };

    private QueueDefinition Describe(ClusterImage image, QueueDeclaration queue, FieldTable policy) => new(
        queue.Name, queue.VirtualHost, queue.IsDurable, queue.IsAutoDelete, FieldJson.FromTable(queue.Arguments),
        FieldJson.FromTable(policy))
    {
        DeclaredPolicy = policy == queue.Policy ? null : FieldJson.FromTable(queue.Policy) ?? [],
        Topic = queue.Kind.IsInMemory ? null : queue.Topic,
        Owner = queue.Kind.IsInMemory ? queue.Owner.Value : null,
        Exclusive = queue.IsExclusive,
        DelayedExchange = queue.Kind.RoutesWhenDue ? image.QueueOf(queue).DeadLetterExchange : null,
        AppliedPolicies = RuleListing.StatusOf(queue.Applied),
        Settings = RuleListing.Of(image.QueueOf(queue), options.At(image).Groups.Share),
    };

    private static PolicyDefinition Describe(PolicyDeclaration policy) => new(
        policy.Name, policy.Pattern, FieldJson.FromTable(policy.Definition) ?? [], policy.VirtualHost, policy.ApplyTo,
        policy.Priority, policy.IsOperator);

    private static BindingDefinition Describe(BindingDeclaration binding) => new(
        binding.Source, binding.Destination, ExchangeAdmin.DestinationTypes[(int)binding.Kind], binding.RoutingKey,
        binding.VirtualHost, FieldJson.FromTable(binding.Arguments));
}
