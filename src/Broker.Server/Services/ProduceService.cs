using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Services;

/// <summary>Appends record batches to the partitions that this broker leads. Thread-safe.</summary>
internal sealed class ProduceService(PartitionFinder finder, Authorizer authorizer, Deadlines deadlines)
{
    /// <summary>Raised with the topic and latency of each acknowledged batch. Handlers must not block.</summary>
    public event Action<string, ProduceBatch, TimeSpan>? Appended;

    /// <summary>Authorizes a write and finds its partition.</summary>
    /// <param name="isRouted">The write comes from a broker, which has resolved its destination.</param>
    public Target Open(in CallContext call, TopicRef wanted, int index, string? transactionalId, bool isRouted = false)
    {
        if (transactionalId is not null
            && authorizer.Denial(call, AclOperation.Write, Resource.TransactionalId(transactionalId)) is { } denial)
        {
            return new Target(denial.Code, denial.Message);
        }

        ErrorCode error = finder.FindTopic(call, AclOperation.Write, wanted, out TopicImage? topic);
        if (topic is null)
            return new Target(error);
        if (InternalTopics.IsInternal(topic.Name))
            return new Target(ErrorCode.InvalidTopicException, "Clients cannot write to an internal topic.");
        if (!isRouted && DelayQueues.RefuseWrites(finder.Image, topic) is { } delays)
            return new Target(ErrorCode.InvalidTopicException, delays);

        return new Target(finder.Find(topic, index, out IPartition? partition), null, topic.Name, partition);
    }

    /// <summary>Queues the batch before it first yields, so batches are appended in the order of the calls.</summary>
    /// <param name="target">A successful result of <see cref="Open"/>.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ProduceOutcome> AppendAsync(
        CallContext call, Target target, ProduceBatch batch, bool waitForQuorum)
    {
        long start = deadlines.Time.GetTimestamp();
        batch = batch with { Client = call.Client };
        ProduceOutcome outcome = await target.Partition!.ProduceAsync(
            batch, waitForQuorum ? (short)-1 : (short)1, deadlines.After(call.Timeout));
        if (outcome.Fault == PartitionFault.None)
            Appended?.Invoke(target.Topic!, batch, deadlines.Time.GetElapsedTime(start));
        return outcome;
    }

    /// <summary>Appends the schema registry's own batch if its log ends at the expected offset.</summary>
    public async ValueTask<ErrorCode> AppendSchemasAsync(CallContext call, ProduceBatch batch, Offset expected)
    {
        finder.Find(finder.Image.FindTopic(InternalTopics.Schemas), 0, out IPartition? found);
        if (found is not Partition { IsAttached: true } partition)
            return ErrorCode.NotLeaderOrFollower;

        var terms = new AppendOptions(-1, deadlines.After(call.Timeout)) { ExpectedOffset = expected };
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Buffer.Span[batch.Start..]);
        PartitionFault fault = (await partition.Begin(batch, header, terms)).Fault;
        return fault == PartitionFault.OffsetOutOfRange ? ErrorCode.OffsetOutOfRange : FaultCode.OfProduce(fault);
    }

    /// <summary>A partition that the caller may write to, or the reason why it cannot.</summary>
    public readonly record struct Target(
        ErrorCode Error, string? Message = null, string? Topic = null, IPartition? Partition = null);
}
