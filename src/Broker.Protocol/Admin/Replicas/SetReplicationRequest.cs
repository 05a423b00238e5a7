namespace Broker.Protocol.Admin.Replicas;

/// <summary>Adds or removes replicas of all partitions of a topic.</summary>
/// <param name="ValidateOnly">Returns the plan, and changes nothing.</param>
internal sealed record SetReplicationRequest(string Topic, int ReplicationFactor, bool ValidateOnly = false);
