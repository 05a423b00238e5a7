using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Configs;

/// <summary>Describes and lists configs. Linearizable: every acknowledged change is shown. Thread-safe.</summary>
internal sealed class ConfigService(
    IClusterView cluster,
    LiveOptions options,
    LoggerConfigs loggers,
    CoordinatorTopics coordinators,
    Authorizer authorizer)
{
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(5);

    private static readonly sbyte[] Types =
    [
        ConfigResource.Group, ConfigResource.ClientMetrics, ConfigResource.BrokerLogger, ConfigResource.Broker,
        ConfigResource.Topic,
    ];

    public async Task<List<DescribedConfigs>> DescribeAsync(CallContext call, IReadOnlyList<ConfigQuery> queries)
    {
        bool isCurrent = !queries.Any(IsOfImage) || await cluster.BarrierAsync(BarrierTimeout, call.Cancellation);
        ClusterImage image = cluster.Image;
        ConfigDescriber describer = new(options.StaticAt(image), image);
        List<DescribedConfigs> results = [];
        foreach (ConfigQuery query in queries)
        {
            Resource resource = ConfigResource.ProtectedBy(query.ResourceType, query.ResourceName);
            (ErrorCode error, string? message) = authorizer.Denial(call, AclOperation.DescribeConfigs, resource)
                ?? (IsOfImage(query) && !isCurrent
                    ? ChangeResult.NoLeader
                    : Check(query, image));
            IEnumerable<ConfigEntry> entries = error == ErrorCode.None ? EntriesOf(query, image, describer) : [];
            if (query.ConfigurationKeys is { Count: > 0 } keys)
                entries = entries.Where(entry => keys.Contains(entry.Name));
            results.Add(new DescribedConfigs(query, error, message, entries));
        }

        return results;
    }

    /// <summary>The effective configs of a topic that is being created. Null if the caller may not read them.</summary>
    public IEnumerable<TopicConfigEntry>? OfNewTopic(in CallContext call, TopicWish topic)
    {
        if (!authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Topic(topic.Name)))
            return null;

        Dictionary<string, string> configs = [];
        foreach ((string name, string? value) in topic.Configs)
            configs[name] = value!;
        return TopicConfigEntry.All(configs, options.StaticAt(cluster.Image), cluster.Image);
    }

    /// <summary>The resources whose configs the caller may read.</summary>
    /// <param name="types">Empty for all.</param>
    public async Task<(ErrorCode Error, List<(sbyte Type, string Name)> Resources)> ListAsync(
        CallContext call, sbyte[] types)
    {
        if (authorizer.Denies(call, AclOperation.DescribeConfigs, Resource.Cluster))
            return (ErrorCode.ClusterAuthorizationFailed, []);
        if (types.Except(Types).Any())
            return (ErrorCode.UnsupportedVersion, []);
        if (!await cluster.BarrierAsync(BarrierTimeout, call.Cancellation))
            return (ErrorCode.RequestTimedOut, []);

        IEnumerable<(sbyte, string)> resources =
            from type in types.Length == 0 ? Types : types.Distinct()
            from name in NamesOf(type, cluster.Image)
            where authorizer.Allows(call, AclOperation.DescribeConfigs, ConfigResource.ProtectedBy(type, name))
            select (type, name);
        return (ErrorCode.None, [.. resources]);
    }

    private static IEnumerable<string> NamesOf(sbyte type, ClusterImage image) => type switch
    {
        ConfigResource.Topic => image.Topics.Keys,
        ConfigResource.Group => image.GroupConfigs.Keys,
        ConfigResource.Broker or ConfigResource.BrokerLogger =>
            image.Brokers.Keys.Where(image.IsAlive).Select(broker => broker.ToString()),
        _ => [],
    };

    private static bool IsOfImage(ConfigQuery resource) =>
        resource.ResourceType == ConfigResource.Group
        || resource.ResourceType is ConfigResource.Topic or ConfigResource.Broker;

    private (ErrorCode, string?) Check(ConfigQuery resource, ClusterImage image)
    {
        string name = resource.ResourceName;
        if (resource.ResourceType == ConfigResource.Topic && image.FindTopic(name) is null)
        {
            return TopicNames.Check(name) is { } illegal
                ? (ErrorCode.InvalidTopicException, illegal.Message)
                : (ErrorCode.UnknownTopicOrPartition, $"Topic '{name}' does not exist.");
        }

        string? error = resource.ResourceType switch
        {
            ConfigResource.Topic => null,
            ConfigResource.Broker => CheckBroker(resource, image),
            ConfigResource.BrokerLogger => loggers.CheckResource(name),
            ConfigResource.Group => name.Length == 0 ? ConfigResource.UnnamedGroup : null,
            _ => ConfigResource.UnknownType,
        };
        return error is null ? (ErrorCode.None, "") : (ErrorCode.InvalidRequest, error);
    }

    private string? CheckBroker(ConfigQuery resource, ClusterImage image)
    {
        BrokerId self = options.Own.Id;
        if (BrokerConfigRequest.ReadBroker(resource.ResourceName, out BrokerId broker) is { } noBroker)
            return noBroker;
        if (broker == BrokerId.None || broker == self)
            return null;
        if (resource.ConfigurationKeys is not [DrainingConfig.Name])
            return $"This is broker {self}; for other brokers it can describe only {DrainingConfig.Name}.";
        return image.Brokers.ContainsKey(broker) ? null : $"Broker {broker} is not registered.";
    }

    private IEnumerable<ConfigEntry> EntriesOf(
        ConfigQuery resource, ClusterImage image, ConfigDescriber describer) => resource.ResourceType switch
        {
            ConfigResource.Topic => describer.OfTopic(resource.ResourceName),
            ConfigResource.Group => describer.OfGroup(resource.ResourceName),
            ConfigResource.BrokerLogger => loggers.Entries,
            _ => describer.OfBroker(resource.ResourceName, name => EntriesOfBroker(name, image)),
        };

    private IEnumerable<ConfigEntry> EntriesOfBroker(string name, ClusterImage image)
    {
        _ = BrokerConfigRequest.ReadBroker(name, out BrokerId broker);
        if (broker == BrokerId.None)
            return BrokerConfigEntries.OfCluster(image);

        // Not the agreed values: other brokers read these, and could otherwise never lower one.
        return broker == options.Own.Id
            ? BrokerConfigEntries.OfBroker(options.Described, image, coordinators.DefaultReplicas)
            : [BrokerConfigEntries.Draining(broker, image)];
    }
}

/// <param name="ConfigurationKeys">Null or empty for all.</param>
internal sealed record ConfigQuery(sbyte ResourceType, string ResourceName, IReadOnlyList<string>? ConfigurationKeys);

internal sealed record DescribedConfigs(
    ConfigQuery Query, ErrorCode Error, string? Message, IEnumerable<ConfigEntry> Entries);
