using Broker.Model;

namespace Broker.Protocol.Admin.Draining;

/// <param name="Replicas">The target, with the preferred leader first.</param>
internal sealed record DrainMove(string Topic, int Partition, IReadOnlyList<BrokerId> Replicas);
