using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// ListConfigResources, versions 0 to 1. Version 0 lists client metrics subscriptions, of which there are none.
/// </summary>
internal sealed class ListConfigResourcesHandler(HandlerServices services)
    : MessageHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>(ApiKey.ListConfigResources, services)
{
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(5);

    private static readonly sbyte[] Types =
    [
        ConfigResource.Group, ConfigResource.ClientMetrics, ConfigResource.BrokerLogger, ConfigResource.Broker,
        ConfigResource.Topic,
    ];

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<ListConfigResourcesRequest, ListConfigResourcesResponse> exchange, RequestContext context)
    {
        sbyte[] requested = context.Version == 0 ? [ConfigResource.ClientMetrics] : [.. exchange.Request.ResourceTypes];
        if (requested.Except(Types).Any())
            exchange.Response.ErrorCode = ErrorCode.UnsupportedVersion;
        else if (!await Services.Cluster.BarrierAsync(BarrierTimeout, context.Session.Closed))
            exchange.Response.ErrorCode = ErrorCode.RequestTimedOut;
        else
            Fill(exchange.Response, requested.Length == 0 ? Types : requested, Services.Cluster.Image);
        return true;
    }

    private static void Fill(ListConfigResourcesResponse response, sbyte[] types, ClusterImage image)
    {
        foreach (sbyte type in types.Distinct())
        {
            foreach (string name in NamesOf(type, image))
            {
                ListConfigResourcesResponse.ConfigResource resource = response.ConfigResources.Add();
                (resource.ResourceType, resource.ResourceName) = (type, name);
            }
        }
    }

    private static IEnumerable<string> NamesOf(sbyte type, ClusterImage image) => type switch
    {
        ConfigResource.Topic => image.Topics.Keys,
        ConfigResource.Group => image.GroupConfigs.Keys,
        ConfigResource.Broker or ConfigResource.BrokerLogger =>
            image.Brokers.Keys.Where(image.IsAlive).Select(broker => broker.ToString()),
        _ => [],
    };
}
