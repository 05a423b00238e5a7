using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Share;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Services;
using Broker.Server.Services.Share;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Routing.Calls;

/// <summary>Runs routed calls on this broker's services, whether they come from here or from a lane.</summary>
internal sealed partial class LocalCalls(
    ProduceService produces,
    LocalReads reads,
    LocalQueues queues,
    DeadLetterSender deadLetters,
    TransactionService transactions,
    ShareGroupService shareGroups,
    GroupService groups,
    ILogger logger)
{
    public SessionLocks NewLocks() => queues.NewLocks();

    /// <summary>Queues a write or acknowledgement before it first yields, so calls keep their order.</summary>
    public async Task<RoutedResult> RunAsync(RoutedCall call, SessionLocks locks)
    {
        try
        {
            return call.Kind switch
            {
                CallKind.Produce => new([await ProduceAsync(call)]),
                CallKind.DeadLetters => new([await AppendDeadLettersAsync(call)]),
                CallKind.AppendSchemas => RoutedResult.Of(call, await produces.AppendSchemasAsync(
                    call.Caller, call.Batch!.Value, new Offset(call.Partitions[0].Offset))),
                CallKind.ListOffsets => await reads.ListOffsetsAsync(call),
                CallKind.Read or CallKind.Browse => await reads.ReadAsync(call),
                CallKind.Receive or CallKind.Subscribe => await queues.ReceiveAsync(call, locks),
                CallKind.Acknowledge => new([await queues.AcknowledgeAsync(call)]),
                CallKind.ReleaseLocks => Release(call, locks),
                CallKind.InitTransaction or CallKind.EndTransaction => new([await CoordinateAsync(call)]),
                CallKind.DescribeGroup => new([DescribeGroup(call)]),
                CallKind.DeleteGroup => RoutedResult.Of(call, await groups.DeleteAsync(call.Caller, call.Group)),
                _ => RoutedResult.Of(call, ErrorCode.UnsupportedVersion),
            };
        }
        catch (OperationCanceledException)
        {
            return RoutedResult.Of(call, ErrorCode.RequestTimedOut);
        }
        catch (Exception failure)
        {
            LogFailure(logger, call.Kind, failure);
            return RoutedResult.Of(call, ErrorCode.UnknownServerError);
        }
    }

    private static RoutedResult Release(RoutedCall call, SessionLocks locks)
    {
        locks.Release(call.Holder);
        return new([]);
    }

    private async ValueTask<PartResult> ProduceAsync(RoutedCall call)
    {
        string? id = call.Transaction?.Id;
        ProduceService.Target target = produces.Open(call.Caller, new TopicRef(null, call.Topic), call.Partition, id);
        if (target.Partition is null)
            return new(call.Partition, target.Error, target.Message);

        ProduceBatch batch = call.Batch!.Value with { TransactionalId = id, JoinsTransaction = id is not null };
        ProduceOutcome outcome = await produces.AppendAsync(call.Caller, target, batch, waitForQuorum: true);

        // The caller did not build the batch, so a record's index in it would mislead.
        string? message = outcome.RecordErrors is [var only] ? only.Message : outcome.Message;
        return new(call.Partition, FaultCode.OfProduce(outcome.Fault), message)
        {
            Offset = outcome.BaseOffset.Value,
        };
    }

    private async ValueTask<PartResult> AppendDeadLettersAsync(RoutedCall call)
    {
        PartitionFault fault = await deadLetters.AppendAsync(new(call.Topic, call.Partition), call.Batch!.Value);
        return new(call.Partition, FaultCode.OfProduce(fault), DeadLetterSender.Explain(fault));
    }

    private async ValueTask<PartResult> CoordinateAsync(RoutedCall call)
    {
        TransactionClaim claim = call.Transaction!.Value;
        int timeoutMs = (int)call.Wait.TotalMilliseconds;
        (ErrorCode error, ProducerId producer, short epoch) = call.Kind == CallKind.InitTransaction
            ? await transactions.InitAsync(call.Caller, claim.Id, timeoutMs, ProducerId.None, -1)
            : await transactions.EndAsync(call.Caller, claim, call.Commits, bumpEpoch: true);
        return new(call.Partition, error) { Transaction = claim with { Producer = producer, Epoch = epoch } };
    }

    private PartResult DescribeGroup(RoutedCall call)
    {
        ShareResult found = shareGroups.Describe(call.Caller, call.Group);
        return new(call.Partition, found.Error, found.Message)
        {
            Topics = [.. found.Group.Topics],
            End = found.Group.Members.Count,
        };
    }

    [LoggerMessage(LogLevel.Error, "A routed {Kind} call failed")]
    private static partial void LogFailure(ILogger logger, CallKind kind, Exception failure);
}
