namespace Broker.Protocol.Admin.Teams;

/// <summary>A team's limits and usage.</summary>
/// <param name="Topics">Includes queues and dead-letter topics.</param>
/// <param name="Bytes">As last measured, which the brokers do about once a second.</param>
/// <param name="TopicsBelowMinReplicationFactor">Such topics are older than the minimum.</param>
internal sealed record TeamStatus(
    TeamLimits Limits, int Topics, int Partitions, long Bytes, int TopicsBelowMinReplicationFactor);
