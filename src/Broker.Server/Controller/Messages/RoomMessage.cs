namespace Broker.Server.Controller.Messages;

/// <summary>A room report as JSON.</summary>
/// <param name="BlockedMoves">Null from an older release.</param>
internal sealed record RoomMessage(
    long Room, RoomMessageTopic[] Topics, long Capacity = 0, RoomMessagePartition[]? BlockedMoves = null);

internal readonly record struct RoomMessagePartition(Guid Topic, int Index);

/// <summary>A topic's partitions, and beside each how many bytes its replica takes.</summary>
/// <param name="Traffic">Null from an older release.</param>
internal sealed record RoomMessageTopic(Guid Id, int[] Partitions, long[] Bytes, long[]? Traffic = null);
