using Broker.Model;

namespace Broker.Client.Moving;

/// <summary>A broker whose disk usage a <see cref="RebalancePlan"/> cannot bring close to the mean.</summary>
/// <param name="Bytes">The size of its replicas after the plan.</param>
/// <param name="Mean">The mean bytes per broker.</param>
/// <param name="Largest">
/// A partition that is too large to allow an even assignment. Null if the cause is rack constraints, or partitions that
/// cannot be moved or are already moving.
/// </param>
/// <param name="LargestBytes">The size of one replica of that partition, or 0.</param>
internal sealed record UnevenBroker(BrokerId Broker, long Bytes, long Mean, TopicPartition? Largest, long LargestBytes);
