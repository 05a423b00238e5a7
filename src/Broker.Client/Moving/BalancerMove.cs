using Broker.Model;

namespace Broker.Client.Moving;

/// <summary>A change of a partition's replicas, with its reason.</summary>
/// <param name="From">The replicas before it, the preferred leader first.</param>
/// <param name="To">The replicas after it.</param>
/// <param name="Bytes">The bytes to copy; 0 if only the preferred leader changes.</param>
/// <param name="Reason">
/// "drain", "disk", "rack", "replicas", "bytes", "leaders" or "traffic"; for a move that this balancer did not start,
/// also "rebuild", "manual" or "planned".
/// </param>
/// <param name="Explanation">The measurement that caused the move, as human-readable text.</param>
internal sealed record BalancerMove(
    string Topic,
    int Partition,
    IReadOnlyList<BrokerId> From,
    IReadOnlyList<BrokerId> To,
    long Bytes,
    string Reason,
    string Explanation);
