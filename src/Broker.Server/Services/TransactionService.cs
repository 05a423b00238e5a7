using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Transactions;

namespace Broker.Server.Services;

/// <summary>Issues producer ids, and runs the transactions that this broker coordinates. Thread-safe.</summary>
internal sealed class TransactionService(
    IClusterView cluster,
    IController controller,
    TransactionCoordinators coordinators,
    CoordinatorTopics topics,
    LiveOptions options,
    Authorizer authorizer,
    AuditLog audit)
{
    public async Task<(ErrorCode Error, ProducerId Producer, short Epoch)> InitIdempotentAsync(CallContext call)
    {
        if (!authorizer.AllowsAnyTopic(call, AclOperation.Write)
            && authorizer.Denies(call, AclOperation.IdempotentWrite, Resource.Cluster))
        {
            return Failure(ErrorCode.ClusterAuthorizationFailed);
        }

        // Clients retry this error when a broker cannot issue ids at the moment.
        return await controller.NextProducerIdAsync(call.Cancellation) is { } producer
            ? (ErrorCode.None, producer, (short)0)
            : Failure(ErrorCode.CoordinatorLoadInProgress);
    }

    /// <param name="producer">The producer's current id, or none with epoch -1.</param>
    public async Task<(ErrorCode Error, ProducerId Producer, short Epoch)> InitAsync(
        CallContext call, string id, int timeoutMs, ProducerId producer, short epoch)
    {
        TransactionCoordinator? coordinator = Find(call, AclOperation.Write, id, out ErrorCode error);
        bool isNew = producer == ProducerId.None && epoch == -1;
        if (error is ErrorCode.TransactionalIdAuthorizationFailed or ErrorCode.InvalidRequest)
            return Failure(error);
        if (!isNew && (producer.Value < 0 || epoch < 0))
            return Failure(ErrorCode.InvalidRequest);
        if (timeoutMs <= 0 || timeoutMs > options.At(cluster.Image).Transactions.MaxTimeout.TotalMilliseconds)
            return Failure(ErrorCode.InvalidTransactionTimeout);
        if (coordinator is null)
            return Failure(error);

        // Tools abort a transaction by fencing its producer. The abort may take effect even if the request fails.
        if (isNew && coordinator.Find(id).State is { Status: TransactionStatus.Ongoing })
            audit.Changed(call, "FenceProducer", $"{Resource.TransactionalId(id)}", "aborts the open transaction");
        return await coordinator.InitAsync(
            id, timeoutMs, isNew ? null : (producer, epoch), call.Cancellation, call.Client);
    }

    /// <summary>Adds all partitions or none. Only verifies them if the claim does not join.</summary>
    public async Task<Dictionary<TopicPartition, ErrorCode>> AddPartitionsAsync(
        CallContext call, TransactionClaim claim, IEnumerable<TopicPartition> partitions)
    {
        TransactionCoordinator? coordinator = Find(call, AclOperation.Write, claim.Id, out ErrorCode error);
        bool isDenied = error == ErrorCode.TransactionalIdAuthorizationFailed;
        Dictionary<TopicPartition, ErrorCode> results =
            partitions.Distinct().ToDictionary(each => each, each => isDenied ? error : Check(call, each));
        TopicPartition[] valid = [.. results.Keys.Where(each => results[each] == ErrorCode.None)];
        if (valid.Length < results.Count)
            (coordinator, error) = (null, ErrorCode.OperationNotAttempted);
        if (coordinator is not null && claim.Joins)
        {
            error = await coordinator.AddAsync(
                claim.Id, claim.Producer, claim.Epoch, valid, TransactionCoordinator.ClientAddTimeout);
        }

        foreach (TopicPartition partition in valid)
            results[partition] = coordinator is null || claim.Joins ? error : Verify(coordinator, claim, partition);
        return results;
    }

    public async Task<ErrorCode> AddOffsetsAsync(CallContext call, TransactionClaim claim, string group)
    {
        if (group.Length == 0)
            return ErrorCode.InvalidGroupId;

        TransactionCoordinator? coordinator = Find(call, AclOperation.Write, claim.Id, out ErrorCode error);
        if (error != ErrorCode.TransactionalIdAuthorizationFailed
            && authorizer.Denies(call, AclOperation.Read, Resource.Group(group)))
        {
            return ErrorCode.GroupAuthorizationFailed;
        }

        if (coordinator is null)
            return error;
        if ((await topics.Offsets.EnsureAsync()).Topic is not { } topic)
            return ErrorCode.CoordinatorNotAvailable;

        var partition = new TopicPartition(topic.Name, KeyPartitions.Of(group, topic.Partitions.Count));
        return await coordinator.AddOffsetsAsync(claim.Id, claim.Producer, claim.Epoch, partition);
    }

    /// <param name="bumpEpoch">The producer can continue with a new epoch (KIP-890).</param>
    /// <returns>The id and epoch for the next transaction.</returns>
    public async Task<(ErrorCode Error, ProducerId Producer, short Epoch)> EndAsync(
        CallContext call, TransactionClaim claim, bool commit, bool bumpEpoch)
    {
        if (Find(call, AclOperation.Write, claim.Id, out ErrorCode error) is not { } coordinator)
            return Failure(error);
        if (bumpEpoch)
            return await coordinator.EndAndRenewAsync(claim.Id, claim.Producer, claim.Epoch, commit, call.Cancellation);

        error = await coordinator.EndAsync(claim.Id, claim.Producer, claim.Epoch, commit);
        return error == ErrorCode.None ? (error, claim.Producer, claim.Epoch) : Failure(error);
    }

    public async Task<(ErrorCode Error, TransactionState? State)> DescribeAsync(CallContext call, string id)
    {
        if (Find(call, AclOperation.Describe, id, out ErrorCode error) is not { } coordinator)
            return (error, null);

        (error, TransactionState? state) = await coordinator.DescribeAsync(id);
        return state is null
            ? (error == ErrorCode.None ? ErrorCode.TransactionalIdNotFound : error, null)
            : (error, WithVisibleTopics(call, state));
    }

    /// <summary>The transactions that the caller may describe.</summary>
    public (ErrorCode Error, List<TransactionState> States) List(CallContext call)
    {
        (ErrorCode Error, List<TransactionState> States) result = (ErrorCode.None, []);
        foreach (TransactionCoordinator coordinator in coordinators.All())
        {
            (ErrorCode error, IReadOnlyList<TransactionState> states) = coordinator.List();
            if (error != ErrorCode.None)
                result.Error = error;
            result.States.AddRange(states
                .Where(state => authorizer.Allows(call, AclOperation.Describe, Resource.TransactionalId(state.Id)))
                .Select(state => WithVisibleTopics(call, state)));
        }

        return result;
    }

    private static (ErrorCode, ProducerId, short) Failure(ErrorCode error) => (error, ProducerId.None, -1);

    private static ErrorCode Verify(
        TransactionCoordinator coordinator, TransactionClaim claim, TopicPartition partition)
    {
        var error = (ErrorCode)coordinator.Verify(claim.Id, claim.Producer, claim.Epoch, partition).Error;
        return error == ErrorCode.InvalidTxnState ? ErrorCode.TransactionAbortable : error;
    }

    private TransactionState WithVisibleTopics(CallContext call, TransactionState state) => state with
    {
        Partitions = state.Partitions.Except(state.Partitions.Where(each => !authorizer.CanSeeTopic(call, each.Topic))),
    };

    private ErrorCode Check(in CallContext call, TopicPartition wanted)
    {
        if (authorizer.Denies(call, AclOperation.Write, Resource.Topic(wanted.Topic)))
            return ErrorCode.TopicAuthorizationFailed;
        if (cluster.Image.FindTopic(wanted.Topic) is not { } topic || (uint)wanted.Partition >= topic.Partitions.Count)
            return ErrorCode.UnknownTopicOrPartition;

        return InternalTopics.IsInternal(topic.Name) ? ErrorCode.TopicAuthorizationFailed : ErrorCode.None;
    }

    private TransactionCoordinator? Find(in CallContext call, AclOperation operation, string id, out ErrorCode error)
    {
        TransactionCoordinator? coordinator = null;
        if (authorizer.Denies(call, operation, Resource.TransactionalId(id)))
            error = ErrorCode.TransactionalIdAuthorizationFailed;
        else
            error = id.Length == 0 ? ErrorCode.InvalidRequest : coordinators.Find(id, out coordinator);
        return coordinator;
    }
}
