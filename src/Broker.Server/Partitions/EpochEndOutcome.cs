namespace Broker.Server.Partitions;

/// <summary>The result of OffsetForLeaderEpoch. The epoch and end offset are -1 if they are unknown.</summary>
internal readonly record struct EpochEndOutcome(PartitionFault Fault, EpochEnd End);
