using Broker.Model;

namespace Broker.Client.Moving;

/// <summary>A broker's load in a <see cref="RebalancePlan"/>.</summary>
/// <param name="Replicas">The number of its replicas, including those being added.</param>
/// <param name="Leads">The number of partitions for which it is the preferred leader.</param>
/// <param name="Bytes">The size of its replicas after all moves, or 0 if sizes are unknown.</param>
internal sealed record BrokerShare(BrokerId Broker, int Replicas, int Leads, long Bytes);
