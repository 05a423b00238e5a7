using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Configs;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// ListConfigResources, versions 0 to 1. Version 0 lists client metrics subscriptions, of which there are none.
/// </summary>
internal sealed class ListConfigResourcesHandler(ConfigService configs)
    : MessageHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>(ApiKey.ListConfigResources)
{
    protected override async ValueTask<bool> AnswerAsync(
        Exchange<ListConfigResourcesRequest, ListConfigResourcesResponse> exchange, RequestContext context)
    {
        sbyte[] requested = context.Version == 0 ? [ConfigResource.ClientMetrics] : [.. exchange.Request.ResourceTypes];
        (exchange.Response.ErrorCode, List<(sbyte, string)> resources) =
            await configs.ListAsync(context.Call, requested);
        foreach ((sbyte type, string name) in resources)
            exchange.Response.ConfigResources.Add(new() { ResourceType = type, ResourceName = name });
        return true;
    }
}
