using System.Collections.Immutable;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.CreatePartitionsRequest, Broker.Protocol.Messages.CreatePartitionsResponse>;

namespace Broker.Server.Handlers;

/// <summary>CreatePartitions, versions 0 to 3, on any broker. Responds when the new partitions have leaders.</summary>
internal sealed class CreatePartitionsHandler(TopicService topics)
    : MessageHandler<CreatePartitionsRequest, CreatePartitionsResponse>(ApiKey.CreatePartitions)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        CreatePartitionsRequest request = exchange.Request;
        CallContext call = context.CallToMutate(request.TimeoutMs, firstRetrying: 3);
        ChangeResult[] results = await topics.CreatePartitionsAsync(
            call,
            [.. request.Topics.Select(topic => new PartitionsWish(topic.Name, topic.Count, AssignmentsOf(topic)))],
            request.ValidateOnly);
        context.ThrottleMutations(call, results);
        for (int i = 0; i < results.Length; i++)
        {
            CreatePartitionsResponse.CreatePartitionsTopicResult result = exchange.Response.Results.Add();
            (result.Name, (result.ErrorCode, result.ErrorMessage)) = (request.Topics[i].Name, results[i]);
        }

        return true;
    }

    private static ImmutableArray<ImmutableArray<BrokerId>> AssignmentsOf(
        CreatePartitionsRequest.CreatePartitionsTopic topic) =>
        topic.Assignments is null ? [] : [.. topic.Assignments.Select(each => each.BrokerIds.ToImmutableArray())];
}
