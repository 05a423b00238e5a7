namespace Broker.Server.Controller.Messages;

/// <summary>The JSON form of a disk space report.</summary>
internal sealed record SpaceReport(
    long Room, SpaceReportTopic[] Topics, long Capacity = 0, SpaceReportPartition[]? BlockedMoves = null);

internal readonly record struct SpaceReportPartition(Guid Topic, int Index);

/// <summary>A topic's partitions, and the size of each local replica, as parallel arrays.</summary>
internal sealed record SpaceReportTopic(Guid Id, int[] Partitions, long[] Bytes, long[]? Traffic = null);
