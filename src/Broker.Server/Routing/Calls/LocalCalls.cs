using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups;
using Broker.Server.Groups.Share;
using Broker.Server.Partitions;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Services;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;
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
    public SessionLocks NewLocks() => new(queues);

    /// <summary>Queues a write or acknowledgement before it first yields, so calls keep their order.</summary>
    public async Task<RoutedResult> RunAsync(RoutedCall call, SessionLocks locks)
    {
        try
        {
            return call switch
            {
                ProduceCall produce => new([await ProduceAsync(produce)]),
                DeadLettersCall append => new([await AppendDeadLettersAsync(append)]),
                AppendSchemasCall append => RoutedResult.Of(
                    call, await produces.AppendSchemasAsync(call.Caller, append.Batch, append.ExpectedEnd)),
                ListOffsetsCall list => await reads.ListOffsetsAsync(list),
                LogReadCall read => await reads.ReadAsync(read),
                ReleaseLocksCall release => Release(release, locks),
                InitTransactionCall init => new([await InitTransactionAsync(init)]),
                EndTransactionCall end => new([await EndTransactionAsync(end)]),
                DescribeGroupCall describe => new([DescribeGroup(describe)]),
                DeleteGroupCall delete => RoutedResult.Of(call, await groups.DeleteAsync(call.Caller, delete.Group)),
                UnsupportedCall => RoutedResult.Of(call, ErrorCode.UnsupportedVersion),
                _ => await queues.RunAsync(call, locks),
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

    private static RoutedResult Release(ReleaseLocksCall call, SessionLocks locks)
    {
        locks.Release(call.Holder);
        return new([]);
    }

    private async ValueTask<AppendResult> ProduceAsync(ProduceCall call)
    {
        string? id = call.Transaction?.Id;
        ProduceService.Target target =
            produces.Open(call.Caller, new TopicRef(null, call.Topic), call.Partition, id, isRouted: true);
        if (target.Partition is null)
            return new(call.Partition, target.Error, target.Message);

        ProduceBatch batch = call.Batch with
        {
            TransactionalId = id,
            JoinsTransaction = id is not null,
            IsOwnRedrive = id is not null && id == target.Topic + OffsetExpiry.RedriveSuffix,
        };
        ProduceOutcome outcome = await produces.AppendAsync(call.Caller, target, batch, waitForQuorum: true);

        // The caller did not build the batch, so a record's index in it would mislead.
        string? message = outcome.RecordErrors is [var only] ? only.Message : outcome.Message;
        return new(call.Partition, FaultCode.OfProduce(outcome.Fault), message)
        {
            BaseOffset = outcome.BaseOffset.Value,
            Cause = outcome.Reason is { } reason ? new(reason) : null,
        };
    }

    private async ValueTask<PartResult> AppendDeadLettersAsync(DeadLettersCall call)
    {
        PartitionFault fault = await deadLetters.AppendAsync(new(call.Topic, call.Partition), call.Batch);
        return new(call.Partition, FaultCode.OfProduce(fault), DeadLetterSender.Explain(fault))
        {
            Cause = fault == PartitionFault.BacklogFull ? new(RefusalReason.BacklogFull) : null,
        };
    }

    private async ValueTask<TransactionResult> InitTransactionAsync(InitTransactionCall call)
    {
        (ErrorCode error, ProducerId producer, short epoch) = await transactions.InitAsync(
            call.Caller, call.Claim.Id, (int)call.TransactionTimeout.TotalMilliseconds, ProducerId.None, -1);
        return new(call.Partition, error) { Next = call.Claim with { Producer = producer, Epoch = epoch } };
    }

    private async ValueTask<TransactionResult> EndTransactionAsync(EndTransactionCall call)
    {
        (ErrorCode error, ProducerId producer, short epoch) =
            await transactions.EndAsync(call.Caller, call.Claim, call.Commits, bumpEpoch: true);
        return new(call.Partition, error) { Next = call.Claim with { Producer = producer, Epoch = epoch } };
    }

    private DescribeGroupResult DescribeGroup(DescribeGroupCall call)
    {
        ShareResult found = shareGroups.Describe(call.Caller, call.Group);
        return new(call.Partition, found.Error, found.Message)
        {
            Topics = [.. found.Group.Topics],
            Members = found.Group.Members.Count,
        };
    }

    [LoggerMessage(LogLevel.Error, "A routed {Kind} call failed")]
    private static partial void LogFailure(ILogger logger, CallKind kind, Exception failure);
}
