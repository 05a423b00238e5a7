using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <param name="Partitions">Those that do not exist, or that the caller may not describe, are ignored.</param>
internal sealed record ReplicasRequest(IReadOnlyList<TopicPartition> Partitions);
