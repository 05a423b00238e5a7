using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Configs;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeConfigsRequest, Broker.Protocol.Messages.DescribeConfigsResponse>;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// DescribeConfigs, versions 1 to 4: topics, groups, this broker and its loggers, and by the empty name the defaults
/// of all brokers. Of other brokers only <see cref="DrainingConfig"/> is known here. Linearizable: every acknowledged
/// change is shown.
/// </summary>
internal sealed class DescribeConfigsHandler(ConfigService configs)
    : MessageHandler<DescribeConfigsRequest, DescribeConfigsResponse>(ApiKey.DescribeConfigs)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        DescribeConfigsRequest request = exchange.Request;
        ConfigQuery[] queries = [.. request.Resources.Select(
            each => new ConfigQuery(each.ResourceType, each.ResourceName, each.ConfigurationKeys))];
        foreach (DescribedConfigs described in await configs.DescribeAsync(context.Call, queries))
        {
            DescribeConfigsResponse.DescribeConfigsResult result = exchange.Response.Results.Add();
            (result.ResourceType, result.ResourceName, _) = described.Query;
            (result.ErrorCode, result.ErrorMessage) = (described.Error, described.Message);
            foreach (ConfigEntry entry in described.Entries)
                Add(result, request, entry);
        }

        return true;
    }

    private static void Add(
        DescribeConfigsResponse.DescribeConfigsResult result, DescribeConfigsRequest request, ConfigEntry entry)
    {
        DescribeConfigsResponse.DescribeConfigsResourceResult config = result.Configs.Add();
        (config.Name, config.Value, config.ConfigSource) = (entry.Name, entry.Value, entry.Synonyms[0].Source);
        (config.ConfigType, config.ReadOnly) = ((sbyte)entry.Type, entry.IsReadOnly);
        config.IsSensitive = entry.Type == TopicConfigType.Password;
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
