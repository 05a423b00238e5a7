namespace Broker.Server.Controller.Messages;

/// <summary>The JSON form of a disk space report.</summary>
/// <param name="BlockedMoves">Null from an older release.</param>
internal sealed record RoomMessage(
    long Room, RoomMessageTopic[] Topics, long Capacity = 0, RoomMessagePartition[]? BlockedMoves = null);

internal readonly record struct RoomMessagePartition(Guid Topic, int Index);

/// <summary>A topic's partitions, and the size of each local replica, as parallel arrays.</summary>
/// <param name="Traffic">Null from an older release.</param>
internal sealed record RoomMessageTopic(Guid Id, int[] Partitions, long[] Bytes, long[]? Traffic = null);
