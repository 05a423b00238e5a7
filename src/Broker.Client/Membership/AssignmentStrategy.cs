namespace Broker.Client;

/// <summary>How partitions are assigned to the members of a group.</summary>
public enum AssignmentStrategy
{
    /// <summary>
    /// The broker's default in the consumer protocol. In the classic protocol, range, or cooperative-sticky if other
    /// members offer only that; this member revokes all its partitions in each rebalance.
    /// </summary>
    Default,

    /// <summary>Each member gets a contiguous range of each topic.</summary>
    Range,

    /// <summary>Classic protocol: balanced over all topics, revoking only the partitions that move.</summary>
    CooperativeSticky,
}
