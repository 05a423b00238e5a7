using Broker.Model;

namespace Broker.Client.Administration;

/// <summary>A producer's state in one partition.</summary>
/// <param name="TransactionStart">The first offset of its open transaction; null if none is open.</param>
public sealed record ProducerDescription(
    TopicPartition Partition,
    ProducerId Id,
    short Epoch,
    int LastSequence,
    DateTimeOffset? LastTimestamp,
    int CoordinatorEpoch,
    Offset? TransactionStart);
