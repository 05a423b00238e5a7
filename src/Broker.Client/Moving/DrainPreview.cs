namespace Broker.Client.Moving;

/// <summary>The moves that a drain of a broker would start now.</summary>
/// <param name="Moves">By topic and partition.</param>
/// <param name="HiddenMoves">The number of further moves, of topics that the caller may not describe.</param>
internal sealed record DrainPreview(IReadOnlyList<ReplicaMove> Moves, int HiddenMoves);
