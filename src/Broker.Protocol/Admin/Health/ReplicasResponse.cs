using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <param name="Unreachable">The brokers that have such replicas and did not respond.</param>
internal sealed record ReplicasResponse(IReadOnlyList<ReplicaReport> Replicas, IReadOnlyList<BrokerId> Unreachable);
