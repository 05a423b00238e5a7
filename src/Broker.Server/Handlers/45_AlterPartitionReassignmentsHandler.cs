using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.AlterPartitionReassignmentsRequest,
    Broker.Protocol.Messages.AlterPartitionReassignmentsResponse>;
using Result = Broker.Protocol.Messages.AlterPartitionReassignmentsResponse.ReassignablePartitionResponse;

namespace Broker.Server.Handlers;

/// <summary>
/// AlterPartitionReassignments, versions 0 and 1. Any broker takes it; answers when the wish is written down, and
/// ListPartitionReassignments tells how it goes. A cancellation is a way back, which takes its time like the way there:
/// until it is over, the partition is listed as being reassigned.
/// </summary>
internal sealed class AlterPartitionReassignmentsHandler(HandlerServices services)
    : MessageHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
        ApiKey.AlterPartitionReassignments, services)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        AlterPartitionReassignmentsRequest request = exchange.Request;
        exchange.Response.AllowReplicationFactorChange = request.AllowReplicationFactorChange;
        if (!request.AllowReplicationFactorChange
            && !await Services.Cluster.BarrierAsync(Patience.Of(request.TimeoutMs), context.Session.Closed))
        {
            (exchange.Response.ErrorCode, exchange.Response.ErrorMessage) =
                RefusalCode.Of(ControllerFault.NoController, null);
            return true;
        }

        HashSet<(string, int)> twice = NamedTwice.In(request.Topics.SelectMany(
            topic => topic.Partitions.Select(partition => (topic.Name, partition.PartitionIndex))));
        var asked = new List<Result>();
        var wishes = ImmutableArray.CreateBuilder<ReassignmentWish>();
        foreach (AlterPartitionReassignmentsRequest.ReassignableTopic topic in request.Topics)
        {
            AlterPartitionReassignmentsResponse.ReassignableTopicResponse entry = exchange.Response.Responses.Add();
            entry.Name = topic.Name;
            foreach (AlterPartitionReassignmentsRequest.ReassignablePartition partition in topic.Partitions)
            {
                Result result = entry.Partitions.Add();
                result.PartitionIndex = partition.PartitionIndex;
                if (twice.Contains((topic.Name, partition.PartitionIndex)))
                {
                    result.ErrorCode = ErrorCode.InvalidRequest;
                    result.ErrorMessage = $"{topic.Name}/{partition.PartitionIndex} is named twice in the request.";
                    continue;
                }

                if (!request.AllowReplicationFactorChange && FactorChange(topic.Name, partition) is { } change)
                {
                    (result.ErrorCode, result.ErrorMessage) = (ErrorCode.InvalidReplicationFactor, change);
                    continue;
                }

                asked.Add(result);
                wishes.Add(new ReassignmentWish(
                    topic.Name, partition.PartitionIndex, partition.Replicas?.ToImmutableArray()));
            }
        }

        if (wishes.Count > 0)
        {
            ImmutableArray<TopicAnswer> answers = await Services.Controller.ReassignAsync(
                wishes.ToImmutable(), Patience.Of(request.TimeoutMs), context.Session.Closed);
            for (int i = 0; i < answers.Length; i++)
                (asked[i].ErrorCode, asked[i].ErrorMessage) = RefusalCode.Of(answers[i]);
        }

        return true;
    }

    /// <summary>Describes how the target changes the replication factor; null if it does not.</summary>
    private string? FactorChange(string name, AlterPartitionReassignmentsRequest.ReassignablePartition target)
    {
        if (target.Replicas is not { } replicas || Services.Cluster.Image.FindTopic(name) is not { } topic
            || (uint)target.PartitionIndex >= (uint)topic.Partitions.Count)
        {
            return null;
        }

        PartitionImage partition = topic.Partitions[target.PartitionIndex];
        int factor = partition.Replicas.Except(partition.Removing).Count();
        return factor == replicas.Count
            ? null
            : $"The replication factor would change from {factor} to {replicas.Count}, which the request disallows.";
    }
}
