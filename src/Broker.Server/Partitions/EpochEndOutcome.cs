namespace Broker.Server.Partitions;

/// <summary>The result of OffsetForLeaderEpoch. The epoch and end offset are -1 if they are unknown.</summary>
public readonly record struct EpochEndOutcome(PartitionFault Fault, EpochEnd End);
