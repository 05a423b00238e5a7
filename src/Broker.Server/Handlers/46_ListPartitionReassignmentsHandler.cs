using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Listing = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListPartitionReassignmentsRequest,
    Broker.Protocol.Messages.ListPartitionReassignmentsResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// ListPartitionReassignments, version 0: the reassignments in progress. Linearizable. As in Kafka, topics and
/// partitions that do not exist or are not being reassigned are omitted.
/// </summary>
internal sealed class ListPartitionReassignmentsHandler(ReassignmentService reassignments, BalancerFields balancer)
    : MessageHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
        ApiKey.ListPartitionReassignments)
{
    protected override async ValueTask<bool> AnswerAsync(Listing exchange, RequestContext context)
    {
        ListPartitionReassignmentsResponse response = exchange.Response;
        CallContext call = context.Call with { Timeout = RequestTimeouts.AtLeastDefault(exchange.Request.TimeoutMs) };
        ((response.ErrorCode, response.ErrorMessage), List<(TopicImage, int[])> moving) = await reassignments.ListAsync(
            call, exchange.Request.Topics?.Select(topic => (topic.Name, topic.PartitionIndexes.AsEnumerable())));
        foreach ((TopicImage topic, int[] partitions) in moving)
            Fill(response, topic, partitions);
        if (response.ErrorCode != ErrorCode.None)
            Echo(exchange.Request, response);
        else
            await balancer.FillAsync(exchange.Request, response, call);
        return true;
    }

    private static void Echo(ListPartitionReassignmentsRequest request, ListPartitionReassignmentsResponse response)
    {
        foreach (var topic in request.Topics ?? [])
        {
            ListPartitionReassignmentsResponse.OngoingTopicReassignment entry = response.Topics.Add();
            entry.Name = topic.Name;
            foreach (int index in topic.PartitionIndexes)
                entry.Partitions.Add().PartitionIndex = index;
        }
    }

    private static void Fill(ListPartitionReassignmentsResponse response, TopicImage topic, int[] moving)
    {
        ListPartitionReassignmentsResponse.OngoingTopicReassignment entry = response.Topics.Add();
        entry.Name = topic.Name;
        foreach (int index in moving)
        {
            PartitionImage partition = topic.Partitions[index];
            ListPartitionReassignmentsResponse.OngoingPartitionReassignment move = entry.Partitions.Add();
            move.PartitionIndex = index;
            move.Replicas.AddRange(partition.Replicas);
            move.AddingReplicas.AddRange(partition.Adding);
            move.RemovingReplicas.AddRange(partition.Removing);
        }
    }
}
