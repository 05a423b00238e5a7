using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DeleteTopicsRequest, Broker.Protocol.Messages.DeleteTopicsResponse>;

namespace Broker.Server.Handlers;

/// <summary>DeleteTopics, versions 1 to 6, on any broker: by name, and from version 6 on also by id.</summary>
internal sealed class DeleteTopicsHandler(TopicService topics)
    : MessageHandler<DeleteTopicsRequest, DeleteTopicsResponse>(ApiKey.DeleteTopics)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        DeleteTopicsRequest request = exchange.Request;
        TopicRef[] wanted =
            [.. request.TopicNames, .. request.Topics.Select(topic => new TopicRef(topic.Name, topic.TopicId))];
        CallContext call = context.CallToMutate(request.TimeoutMs, firstRetrying: 5);
        (TopicRef Topic, ChangeResult Result)[] results = [.. await topics.DeleteAsync(call, wanted)];
        context.ThrottleMutations(call, results.Select(each => each.Result));
        foreach ((TopicRef topic, ChangeResult outcome) in results)
        {
            DeleteTopicsResponse.DeletableTopicResult result = exchange.Response.Responses.Add();
            (result.Name, result.TopicId) = topic;
            (result.ErrorCode, result.ErrorMessage) = outcome;
        }

        return true;
    }
}
