namespace Broker.MetadataQuorum;

/// <summary>The state of a healthy voter that knows its leader, and whose whole log is committed.</summary>
/// <param name="Voters">The version of its voter set.</param>
internal readonly record struct VoterPosition(long Term, long Index, long Voters);
