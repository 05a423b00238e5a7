namespace Broker.Server.Groups.Consumer;

/// <summary>The state of a consumer protocol group, with Kafka's names.</summary>
internal enum ConsumerGroupState
{
    /// <summary>No members; it may have offsets.</summary>
    Empty,

    /// <summary>The group epoch has changed, and the new target assignment is not computed yet.</summary>
    Assigning,

    /// <summary>Members are converging on the target assignment.</summary>
    Reconciling,

    Stable,

    /// <summary>A topic of a streams group is missing, or has the wrong number of partitions.</summary>
    NotReady,
}
