namespace Broker.MetadataQuorum;

/// <summary>A committed entry of the metadata log, as observers fetch it.</summary>
internal readonly record struct FollowedEntry(long Index, ReadOnlyMemory<byte> Bytes);
