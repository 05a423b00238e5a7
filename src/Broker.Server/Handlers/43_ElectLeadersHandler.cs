using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ElectLeadersRequest, Broker.Protocol.Messages.ElectLeadersResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// ElectLeaders, versions 0 to 2, on any broker, which calls the partitions' leaders. An unclean election accepts only
/// the loss of a checkpoint: a replica that could lose acknowledged records is never electable.
/// </summary>
internal sealed class ElectLeadersHandler(ElectionService elections)
    : MessageHandler<ElectLeadersRequest, ElectLeadersResponse>(ApiKey.ElectLeaders)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        ElectLeadersRequest request = exchange.Request;
        TopicPartition[]? wanted = request.TopicPartitions?
            .SelectMany(topic => topic.Partitions.Select(index => new TopicPartition(topic.Topic, index))).ToArray();
        (exchange.Response.ErrorCode, List<(TopicPartition, (ErrorCode, string?))> results) =
            await elections.ElectAsync(context.CallWithin(request.TimeoutMs), wanted, request.ElectionType);
        foreach ((TopicPartition partition, (ErrorCode, string?) result) in results)
            Add(exchange.Response, partition.Topic, partition.Partition, result);
        return true;
    }

    private static void Add(
        ElectLeadersResponse response, string topic, int partition, (ErrorCode Code, string? Message) what)
    {
        RecycledList<ElectLeadersResponse.ReplicaElectionResult> results = response.ReplicaElectionResults;
        if (results.Count == 0 || results[^1].Topic != topic)
            results.Add().Topic = topic;

        ElectLeadersResponse.PartitionResultPart result = results[^1].PartitionResult.Add();
        result.PartitionId = partition;
        (result.ErrorCode, result.ErrorMessage) = what;
    }
}
