using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>Lists the declarations that a caller may describe, also without a metadata leader. Thread-safe.</summary>
internal sealed class DefinitionListing(TopologyLog log, Authorizer authorizer)
{
    public async Task<TopologyDefinitions> ListAsync(CallContext call, ListDefinitionsRequest request)
    {
        await log.CatchUpAsync(call);
        ClusterImage image = log.Image;
        ExchangeTopology topology = image.Topology;
        if (request.VirtualHost is { } named && !topology.Hosts.ContainsKey(named))
            throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"no vhost '{named}'");

        bool isOperator = authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);
        ExchangeImage[] exchanges =
            [.. topology.Exchanges.Where(each => SeesExchange(each.Declaration.VirtualHost, each.Declaration.Name))];
        QueueDeclaration[] queues = [.. topology.Queues.Where(each => IsWanted(each.VirtualHost) && SeesQueue(each))];
        HashSet<string> used =
            [.. exchanges.Select(each => each.Declaration.VirtualHost), .. queues.Select(each => each.VirtualHost)];
        return new(
            [
                .. from host in topology.Hosts
                   where IsWanted(host.Key) && (isOperator || host.Value == "" || used.Contains(host.Key))
                   select new VirtualHostDefinition(host.Key) { Prefix = host.Value },
            ],
            [.. exchanges.Select(each => Describe(each.Declaration))],
            [.. queues.Select(Describe)],
            [.. exchanges.SelectMany(each => each.Bindings).Where(SeesBinding).Select(Describe)]);

        bool IsWanted(string host) => (request.VirtualHost ?? host) == host;

        bool SeesExchange(string host, string name) => name != "" && IsWanted(host)
            && authorizer.Allows(call, AclOperation.Describe, TopologyAccess.ResourceOf(host, name));

        // A generated name lets a user write to the queue.
        bool SeesQueue(QueueDeclaration queue) => queue.IsTransient && TopologyNames.IsReserved(queue.Name)
            ? queue.Principal == $"{call.Principal}" || (isOperator && authorizer.CanSeeTopic(call, queue.Topic))
            : authorizer.CanSeeTopic(call, queue.Topic);

        bool SeesBinding(BindingDeclaration each) => SeesDestination(each)
            || authorizer.Allows(call, AclOperation.Delete, TopologyAccess.ResourceOf(each.VirtualHost, each.Source));

        bool SeesDestination(BindingDeclaration binding) =>
            binding.Kind == BindingKind.Exchange ? SeesExchange(binding.VirtualHost, binding.Destination)
            : topology.FindQueue(binding.Target) is { } queue ? SeesQueue(queue)
            : authorizer.CanSeeTopic(call, image.FindTopic(binding.Target)!.Name);
    }

    private static ExchangeDefinition Describe(ExchangeDeclaration exchange) => new(
        exchange.Name, exchange.Type, exchange.VirtualHost, exchange.IsDurable, exchange.IsAutoDelete,
        exchange.IsInternal, FieldJson.FromTable(exchange.Arguments))
    {
        IsBuiltIn = exchange.IsBuiltIn,
    };

    private static QueueDefinition Describe(QueueDeclaration queue) => new(
        queue.Name, queue.VirtualHost, queue.IsDurable, queue.IsAutoDelete, FieldJson.FromTable(queue.Arguments),
        FieldJson.FromTable(queue.Policy))
    {
        Topic = queue.IsTransient ? null : queue.Topic,
        Owner = queue.IsTransient ? queue.Owner.Value : null,
        Exclusive = queue.IsExclusive,
    };

    private static BindingDefinition Describe(BindingDeclaration binding) => new(
        binding.Source, binding.Destination, ExchangeAdmin.DestinationTypes[(int)binding.Kind], binding.RoutingKey,
        binding.VirtualHost, FieldJson.FromTable(binding.Arguments));
}
