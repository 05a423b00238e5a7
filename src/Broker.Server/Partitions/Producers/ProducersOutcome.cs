using Broker.Model;

namespace Broker.Server.Partitions.Producers;

/// <summary>A partition's producers, or the fault that prevented listing them.</summary>
internal readonly record struct ProducersOutcome(
    PartitionFault Fault, IReadOnlyCollection<KeyValuePair<ProducerId, ProducerWindow>> Producers);
