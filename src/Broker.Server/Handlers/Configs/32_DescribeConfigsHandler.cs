using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeConfigsRequest, Broker.Protocol.Messages.DescribeConfigsResponse>;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// DescribeConfigs, versions 1 to 4: topics, groups, this broker and its loggers, and by the empty name the defaults
/// of all brokers. Of other brokers only <see cref="DrainingConfig"/> is known here. Linearizable: every acknowledged
/// change is shown.
/// </summary>
internal sealed class DescribeConfigsHandler(HandlerServices services)
    : MessageHandler<DescribeConfigsRequest, DescribeConfigsResponse>(ApiKey.DescribeConfigs, services)
{
    private static readonly TimeSpan BarrierPatience = TimeSpan.FromSeconds(5);

    private readonly LoggerConfigs _loggers = new(services.LoggerLevels, services.LiveOptions.Own.Id);

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        DescribeConfigsRequest request = exchange.Request;
        bool isCurrent = !request.Resources.Any(IsOfImage)
            || await Services.Cluster.BarrierAsync(BarrierPatience, context.Session.Closed);
        ClusterImage image = Services.Cluster.Image;
        foreach (DescribeConfigsRequest.DescribeConfigsResource resource in request.Resources)
        {
            DescribeConfigsResponse.DescribeConfigsResult result = exchange.Response.Results.Add();
            result.ResourceType = resource.ResourceType;
            result.ResourceName = resource.ResourceName;
            (result.ErrorCode, result.ErrorMessage) = IsOfImage(resource) && !isCurrent
                ? (ErrorCode.RequestTimedOut, "The metadata group has no leader that could be asked.")
                : Check(resource, image);
            if (result.ErrorCode != ErrorCode.None)
                continue;

            foreach (ConfigEntry entry in EntriesOf(resource, image))
            {
                if (resource.ConfigurationKeys is null or [] || resource.ConfigurationKeys.Contains(entry.Name))
                    Add(result, request, entry);
            }
        }

        return true;
    }

    private static bool IsOfImage(DescribeConfigsRequest.DescribeConfigsResource resource) =>
        resource.ResourceType == ConfigResource.Group
        || resource.ResourceType is ConfigResource.Topic or ConfigResource.Broker;

    private (ErrorCode, string?) Check(DescribeConfigsRequest.DescribeConfigsResource resource, ClusterImage image)
    {
        string name = resource.ResourceName;
        if (resource.ResourceType == ConfigResource.Topic && image.FindTopic(name) is null)
        {
            return TopicNames.Check(name) is { } illegal
                ? (ErrorCode.InvalidTopicException, illegal.Message)
                : (ErrorCode.UnknownTopicOrPartition, $"There is no topic '{name}'.");
        }

        string? error = resource.ResourceType switch
        {
            ConfigResource.Topic => null,
            ConfigResource.Broker => CheckBroker(resource, image),
            ConfigResource.BrokerLogger => _loggers.CheckResource(name),
            ConfigResource.Group => name.Length == 0 ? ConfigResource.UnnamedGroup : null,
            _ => ConfigResource.UnknownType,
        };
        return error is null ? (ErrorCode.None, "") : (ErrorCode.InvalidRequest, error);
    }

    private string? CheckBroker(DescribeConfigsRequest.DescribeConfigsResource resource, ClusterImage image)
    {
        BrokerId self = Services.LiveOptions.Own.Id;
        if (BrokerConfigRequest.ReadBroker(resource.ResourceName, out BrokerId broker) is { } noBroker)
            return noBroker;
        if (broker == BrokerId.None || broker == self)
            return null;
        if (resource.ConfigurationKeys is not [DrainingConfig.Name])
            return $"This is broker {self}; of others it knows {DrainingConfig.Name} only.";
        return image.Brokers.ContainsKey(broker) ? null : $"Broker {broker} is not registered.";
    }

    private IEnumerable<ConfigEntry> EntriesOf(
        DescribeConfigsRequest.DescribeConfigsResource resource, ClusterImage image) => resource.ResourceType switch
        {
            ConfigResource.Topic => TopicConfigEntry
                .All(image.Topics[resource.ResourceName].Configs, Services.LiveOptions.Own, image)
                .Select(entry => ConfigEntry.Of(entry.Definition, entry.Synonyms, entry.IsReadOnly)),
            ConfigResource.Group => GroupConfigEntries.Of(resource.ResourceName, Services.LiveOptions.Own, image),
            ConfigResource.BrokerLogger => _loggers.Entries,
            _ => EntriesOfBroker(resource.ResourceName, image),
        };

    private IEnumerable<ConfigEntry> EntriesOfBroker(string name, ClusterImage image)
    {
        _ = BrokerConfigRequest.ReadBroker(name, out BrokerId broker);
        if (broker == BrokerId.None)
            return BrokerConfigEntries.OfCluster(image);
        return broker == Services.LiveOptions.Own.Id
            ? BrokerConfigEntries.OfBroker(Services.LiveOptions.Own, image, Services.DefaultInternalReplicas)
            : [BrokerConfigEntries.Draining(broker, image)];
    }

    private static void Add(
        DescribeConfigsResponse.DescribeConfigsResult result, DescribeConfigsRequest request, ConfigEntry entry)
    {
        DescribeConfigsResponse.DescribeConfigsResourceResult config = result.Configs.Add();
        (config.Name, config.Value, config.ConfigSource) = (entry.Name, entry.Value, entry.Synonyms[0].Source);
        (config.ConfigType, config.ReadOnly) = ((sbyte)entry.Type, entry.IsReadOnly);
        config.Documentation = request.IncludeDocumentation ? entry.Documentation : null;
        if (!request.IncludeSynonyms || result.ResourceType == ConfigResource.BrokerLogger)
            return;

        foreach (ConfigSynonym from in entry.Synonyms)
        {
            DescribeConfigsResponse.DescribeConfigsSynonym synonym = config.Synonyms.Add();
            (synonym.Name, synonym.Value, synonym.Source) = (from.Name, from.Value, from.Source);
        }
    }
}
