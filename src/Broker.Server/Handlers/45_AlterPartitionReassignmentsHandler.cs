using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.AlterPartitionReassignmentsRequest,
    Broker.Protocol.Messages.AlterPartitionReassignmentsResponse>;
using Result = Broker.Protocol.Messages.AlterPartitionReassignmentsResponse.ReassignablePartitionResponse;

namespace Broker.Server.Handlers;

/// <summary>
/// AlterPartitionReassignments, versions 0 and 1, on any broker. Responds when the target is committed;
/// ListPartitionReassignments shows the progress. A cancellation is a reassignment back to the original replicas, so it
/// takes time too, and the partition is listed as being reassigned until it finishes.
/// </summary>
internal sealed class AlterPartitionReassignmentsHandler(ReassignmentService reassignments)
    : MessageHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
        ApiKey.AlterPartitionReassignments)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        AlterPartitionReassignmentsRequest request = exchange.Request;
        AlterPartitionReassignmentsResponse response = exchange.Response;
        response.AllowReplicationFactorChange = request.AllowReplicationFactorChange;
        ReassignmentWish[] targets = [.. request.Topics.SelectMany(topic => topic.Partitions.Select(
            each => new ReassignmentWish(topic.Name, each.PartitionIndex, each.Replicas?.ToImmutableArray())
            {
                Pin = (PinChange)request.Pin,
            }))];
        ((response.ErrorCode, response.ErrorMessage), ChangeResult[] results) = await reassignments.AlterAsync(
            context.CallWithin(request.TimeoutMs), targets, request.AllowReplicationFactorChange);

        // The Java client reports UnknownServerException for a partition that the response omits.
        if (response.ErrorCode != ErrorCode.None)
            results = [.. targets.Select(_ => new ChangeResult(response.ErrorCode, response.ErrorMessage))];
        for (int i = 0; i < results.Length; i++)
        {
            if (i == 0 || targets[i].Topic != targets[i - 1].Topic)
                response.Responses.Add().Name = targets[i].Topic;
            Result result = response.Responses[^1].Partitions.Add();
            (result.PartitionIndex, (result.ErrorCode, result.ErrorMessage)) = (targets[i].Partition, results[i]);
        }

        return true;
    }
}
