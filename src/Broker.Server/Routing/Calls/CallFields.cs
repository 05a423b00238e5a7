using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Routing.Calls;

/// <summary>
/// Maps operations to and from the one layout that they share on the wire, where unused fields have their defaults.
/// Only <see cref="CallCodec"/> uses it. It is a struct, so that the mapping allocates nothing for a produce.
/// </summary>
internal readonly record struct CallFields(
    string Group = "",
    Guid Holder = default,
    bool HoldsLocks = false,
    bool ReadCommitted = false,
    bool Commits = false,
    PollLimits Limits = default,
    IReadOnlyList<Acknowledgement>? Acknowledgements = null,
    TransactionClaim? Transaction = null,
    ProduceBatch? Batch = null,
    string? Selector = null,
    ConsumerTraits Traits = ConsumerTraits.None,
    int Priority = 0)
{
    public IReadOnlyList<Acknowledgement> Acknowledgements { get; } = Acknowledgements ?? [];

    public static CallFields Of(RoutedCall routed) => routed switch
    {
        ProduceCall call => new(Transaction: call.Transaction, Batch: call.Batch),
        AppendCall call => new(Batch: call.Batch),
        ListOffsetsCall call => new(ReadCommitted: call.ReadCommitted),
        ReadCall call => new(ReadCommitted: call.ReadCommitted, Limits: call.Limits),
        BrowseCall call => new(call.Group, ReadCommitted: call.ReadCommitted, Limits: call.Limits),
        ReceiveCall call => new(call.Group, call.Holder, call.HoldsLocks, Limits: call.Limits, Selector: call.Selector)
        {
            Traits = call.Traits,
            Priority = call.Priority,
        },
        SubscribeCall call => Of(call.AsReceive()),
        AcknowledgeCall call =>
            new(call.Group, call.Holder, Acknowledgements: call.Acknowledgements, Transaction: call.Transaction),
        ClaimLocksCall call => new(call.Group, call.Holder, Acknowledgements: call.Held),
        ReleaseLocksCall call => new(Holder: call.Holder),
        InitTransactionCall call => new(Limits: new(0, 0, call.TransactionTimeout), Transaction: call.Claim),
        EndTransactionCall call => new(Commits: call.Commits, Transaction: call.Claim),
        DescribeGroupCall call => new(call.Group),
        DeleteGroupCall call => new(call.Group),
        CountCall call => new(call.Group, ReadCommitted: call.AwaitsPending),
        DetachCall call => new(call.Group, call.Holder),
        _ => throw new ArgumentException($"A {routed.Kind} call has no wire format.", nameof(routed)),
    };

    public RoutedCall ToCall(CallKind kind, CallContext caller, TopicId topic, ReadPosition[] partitions) => kind switch
    {
        CallKind.Produce when Batch is { } batch => new ProduceCall(caller, topic, partitions, batch, Transaction),
        CallKind.DeadLetters when Batch is { } batch => new DeadLettersCall(caller, topic, partitions, batch),
        CallKind.AppendSchemas when Batch is { } batch => new AppendSchemasCall(caller, topic, partitions, batch),
        CallKind.ListOffsets => new ListOffsetsCall(caller, topic, partitions, ReadCommitted),
        CallKind.Read => new ReadCall(caller, topic, partitions, ReadCommitted) { Limits = Limits },
        CallKind.Browse => new BrowseCall(caller, topic, partitions, ReadCommitted, Group) { Limits = Limits },
        CallKind.Receive => new ReceiveCall(caller, topic, partitions, Group, Holder, HoldsLocks)
        {
            Limits = Limits,
            Selector = Selector is "" ? null : Selector,
            Traits = Traits,
            Priority = Priority,
        },
        CallKind.Subscribe => new SubscribeCall(caller, topic, partitions, Group, Holder),
        CallKind.Acknowledge =>
            new AcknowledgeCall(caller, topic, partitions, Group, Holder, Acknowledgements, Transaction),
        CallKind.ClaimLocks => new ClaimLocksCall(caller, topic, partitions, Group, Holder, Acknowledgements),
        CallKind.ReleaseLocks => new ReleaseLocksCall(caller, Holder),
        CallKind.InitTransaction when Transaction is { } claim =>
            new InitTransactionCall(caller, claim, Limits.Wait) { Topic = topic, Partitions = partitions },
        CallKind.EndTransaction when Transaction is { } claim =>
            new EndTransactionCall(caller, claim, Commits) { Topic = topic, Partitions = partitions },
        CallKind.DescribeGroup => new DescribeGroupCall(caller, Group) { Topic = topic, Partitions = partitions },
        CallKind.DeleteGroup => new DeleteGroupCall(caller, Group) { Topic = topic, Partitions = partitions },
        CallKind.Count => new CountCall(caller, topic, partitions, Group, ReadCommitted),
        CallKind.Detach => new DetachCall(caller, topic, partitions, Group, Holder),
        CallKind.TransientAppend when Batch is { } batch =>
            new TransientAppendCall(caller, topic, partitions, batch) { Owner = BrokerId.None },
        CallKind.Transient when partitions is [_] => TransientWire.Decode(this, caller, topic, partitions),
        _ => new UnsupportedCall(kind, caller, topic, partitions),
    };
}
