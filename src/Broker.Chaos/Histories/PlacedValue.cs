namespace Broker.Chaos.Histories;

/// <summary>A value that was read, and the offset at which it stood.</summary>
internal readonly record struct PlacedValue(long Offset, long Value);
