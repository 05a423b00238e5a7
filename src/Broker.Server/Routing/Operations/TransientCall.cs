using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>The numbers are part of the peer protocol.</summary>
internal enum TransientAction
{
    Count = 0,
    Purge = 1,

    /// <summary>Also attaches the holder as a consumer. With a limit of 0, it does only that.</summary>
    Consume = 2,
    ConsumeExclusively = 3,
    Get = 4,
    Settle = 5,
    Detach = 6,
}

/// <summary>
/// A call to the owner of a transient queue, from feature level 11. Its topic is the queue's id, and its offset the
/// action. A result with messages has one batch and one range for each.
/// </summary>
internal sealed record TransientCall(CallContext Caller, TopicId Topic, ReadPosition[] Partitions, Guid Holder)
    : PollCall(CallKind.Transient, Caller, Topic, Partitions)
{
    public TransientAction Action => (TransientAction)Partitions[0].Offset;

    public IReadOnlyList<Acknowledgement> Acknowledgements { get; init; } = [];
}

/// <summary>Has one batch per message. The result's ranges are the positions that a length limit refused.</summary>
internal sealed record TransientAppendCall(
    CallContext Caller, TopicId Topic, ReadPosition[] Partitions, ProduceBatch Batch)
    : AppendCall(CallKind.TransientAppend, Caller, Topic, Partitions, Batch);
