using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Configs;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.IncrementalAlterConfigsRequest, Broker.Protocol.Messages.IncrementalAlterConfigsResponse>;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// IncrementalAlterConfigs, versions 0 to 1. Changes individual configs. An empty broker name means all brokers.
/// </summary>
internal sealed class IncrementalAlterConfigsHandler(ConfigAlteration alteration)
    : MessageHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
        ApiKey.IncrementalAlterConfigs)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        IncrementalAlterConfigsRequest request = exchange.Request;
        ConfigResource[] resources =
        [
            .. request.Resources.Select(resource => new ConfigResource(
                resource.ResourceType,
                resource.ResourceName,
                ReplacesAll: false,
                [.. resource.Configs.Select(config => new ConfigChange(
                    config.Name, (ConfigOperation)config.ConfigOperation, config.Value))])),
        ];
        var answers = await alteration.AlterAsync(context.Call, resources, request.ValidateOnly);
        for (int i = 0; i < resources.Length; i++)
        {
            IncrementalAlterConfigsResponse.AlterConfigsResourceResponse result = exchange.Response.Responses.Add();
            (result.ResourceType, result.ResourceName) = (resources[i].Type, resources[i].Name);
            (result.ErrorCode, result.ErrorMessage) = answers[i];
            (result.ErrorReason, result.ErrorSubject) = ErrorCause.ToWire(answers[i].Cause);
        }

        return true;
    }
}
