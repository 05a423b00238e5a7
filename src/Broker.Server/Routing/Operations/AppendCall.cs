using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>Appends a batch to one partition.</summary>
/// <param name="Batch">The caller holds its buffer until the call returns.</param>
internal abstract record AppendCall(
    CallKind Kind, CallContext Caller, TopicId Topic, ReadPosition[] Partitions, ProduceBatch Batch)
    : RoutedCall(Kind, Caller, Topic, Partitions);

internal sealed record ProduceCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, ProduceBatch Batch, TransactionClaim? Transaction)
    : AppendCall(CallKind.Produce, Caller, Topic, Partitions, Batch);

internal sealed record DeadLettersCall(CallContext Caller, TopicId Topic, ReadPosition[] Partitions, ProduceBatch Batch)
    : AppendCall(CallKind.DeadLetters, Caller, Topic, Partitions, Batch);

/// <summary>Appends to the schema registry's log, if that ends at the partition's offset.</summary>
internal sealed record AppendSchemasCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, ProduceBatch Batch)
    : AppendCall(CallKind.AppendSchemas, Caller, Topic, Partitions, Batch)
{
    public Offset ExpectedEnd => new(Partitions[0].Offset);
}

/// <summary>
/// Appends to a transient queue. A peer expects one batch per message. The result's ranges are
/// the positions that a length limit refused.
/// </summary>
internal sealed record TransientAppendCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, ProduceBatch Batch)
    : AppendCall(CallKind.TransientAppend, Caller, Topic, Partitions, Batch);

/// <summary>The result of a <see cref="ProduceCall"/>.</summary>
internal sealed record AppendResult(int Index, ErrorCode Error, string? Message = null)
    : PartResult(Index, Error, Message)
{
    public long BaseOffset { get; init; } = -1;
}
