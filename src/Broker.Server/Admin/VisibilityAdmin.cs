using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Reports whether listings are complete for a caller, but not what they hide. Thread-safe.</summary>
internal sealed class VisibilityAdmin(IClusterView cluster, Authorizer authorizer)
{
    private const int MaxPrefixes = 1000;

    /// <summary>Without a metadata leader, it uses this broker's image, as the listings do.</summary>
    private static readonly TimeSpan CatchUp = TimeSpan.FromSeconds(2);

    public async Task<Visibility> DescribeAsync(CallContext call, VisibilityRequest request)
    {
        if (request.Prefixes.Count > MaxPrefixes || request.Prefixes.Any(prefix => prefix is null))
            throw new AdminException(ErrorCode.InvalidRequest, $"Give at most {MaxPrefixes} prefixes, as strings.");
        await cluster.BarrierAsync(CatchUp, call.Cancellation);
        ClusterImage image = cluster.Image;
        IReadOnlyList<string> prefixes = request.Prefixes.Count == 0 ? [""] : request.Prefixes;

        // Otherwise, requests for longer and longer prefixes would spell out the names of other teams.
        bool mayKnow = prefixes.All(prefix => authorizer.AllowsAll(call, AclOperation.Describe, Resource.Topic(prefix)))
            || (request.Prefixes.Count == 0 && IsOperator(call));
        Survey survey = new(authorizer, call, image, prefixes);
        return new(
            mayKnow ? survey.FindHidden(IsOperator(call)) : ListedKinds.All,
            [.. image.GroupConfigs.Keys.Where(survey.SeesGroup)]);
    }

    private bool IsOperator(CallContext call) => authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);

    private sealed class Survey(
        Authorizer authorizer, CallContext call, ClusterImage image, IReadOnlyList<string> prefixes)
    {
        public bool SeesGroup(string group) => authorizer.Allows(call, AclOperation.Describe, Resource.Group(group))
            || authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Group(group));

        public ListedKinds FindHidden(bool isOperator)
        {
            ExchangeTopology topology = image.Topology;
            TopologyAccess access = new(authorizer);
            ILookup<bool, ExchangeImage> isSeen = topology.Exchanges.Where(each => each.Declaration.Name != "")
                .ToLookup(each => SeesExchange(each.Declaration.VirtualHost, each.Declaration.Name));
            HashSet<string> entered =
                [TopologyNames.DefaultHost, .. isSeen[true].Select(each => each.Declaration.VirtualHost)];
            ListedKinds hidden =
                Of(ListedKinds.Topics, image.Topics.Keys.Any(each => Includes(each) && HidesTopic(each)))
                | Of(ListedKinds.Groups, image.GroupConfigs.Keys.Any(each =>
                    Includes(each) && !GeneratedTopics.IsOfBroker(each) && !SeesGroup(each)))
                | Of(ListedKinds.Exchanges, isSeen[false].Select(each => each.Declaration).Any(each =>
                    !each.IsBuiltIn && Includes(each.VirtualHost, each.Name)))
                | Of(ListedKinds.DeclaredQueues, topology.Queues.Any(each =>
                    each.Kind.OwnsTopic && Includes(each.VirtualHost, each.Name) && HidesTopic(each.Topic)));

            // A binding belongs to its destination, and is listed if both of its ends are visible.
            hidden |= Of(ListedKinds.Bindings, (hidden & ~ListedKinds.Groups) != ListedKinds.None
                || isSeen[false].SelectMany(each => each.Bindings).Any(Includes)
                || isSeen[true].SelectMany(each => each.Bindings).Any(each => each.Kind == BindingKind.Exchange
                    && Includes(each) && !SeesExchange(each.VirtualHost, each.Destination)));
            return isOperator ? hidden : hidden
                | Of(ListedKinds.VirtualHosts, topology.Hosts.Any(host =>
                    Includes(host.Value) && !entered.Contains(host.Key)))
                | Of(ListedKinds.Teams, image.Teams.Keys.Any(at => Includes(at) && !authorizer.CanSeeTopic(call, at)))
                | Of(ListedKinds.Policies, topology.Policies.Any(each =>
                    Includes(each.VirtualHost, each.Name) && !access.OwnsHost(call, each.VirtualHost)));
        }

        private static ListedKinds Of(ListedKinds kind, bool isHidden) => isHidden ? kind : ListedKinds.None;

        private bool HidesTopic(string name) =>
            !GeneratedTopics.IsOfBroker(name) && !authorizer.CanSeeTopic(call, name);

        private bool SeesExchange(string host, string name) =>
            authorizer.Allows(call, AclOperation.Describe, TopologyAccess.ResourceOf(host, name));

        private bool Includes(string name) => prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));

        private bool Includes(string host, string name) => Includes(TopologyNames.PrefixOf(host) + name);

        private bool Includes(BindingDeclaration binding) => binding.Kind == BindingKind.Topic
            ? Includes(binding.Destination)
            : Includes(binding.VirtualHost, binding.Destination);
    }
}
