using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Configs;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.AlterConfigsRequest, Broker.Protocol.Messages.AlterConfigsResponse>;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// AlterConfigs, versions 0 to 2. Replaces all dynamic configs of a resource with those in the request.
/// </summary>
internal sealed class AlterConfigsHandler(ConfigAlteration alteration)
    : MessageHandler<AlterConfigsRequest, AlterConfigsResponse>(ApiKey.AlterConfigs)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        AlterConfigsRequest request = exchange.Request;
        ConfigResource[] resources =
        [
            .. request.Resources.Select(resource => new ConfigResource(
                resource.ResourceType,
                resource.ResourceName,
                ReplacesAll: true,
                [.. resource.Configs.Select(
                    config => new ConfigChange(config.Name, ConfigOperation.Set, config.Value))])),
        ];
        var answers = await alteration.AlterAsync(context.Call, resources, request.ValidateOnly);
        for (int i = 0; i < resources.Length; i++)
        {
            AlterConfigsResponse.AlterConfigsResourceResponse result = exchange.Response.Responses.Add();
            (result.ResourceType, result.ResourceName) = (resources[i].Type, resources[i].Name);
            (result.ErrorCode, result.ErrorMessage) = answers[i];
        }

        return true;
    }
}
