namespace Broker.Server.Groups.Consumer.Assignors;

/// <summary>Assigns the partitions of topics to their subscribers. Must be a pure function.</summary>
internal interface IAssignor
{
    /// <summary>The name by which members select the assignor.</summary>
    string Name { get; }

    /// <summary>Returns one set per member, in input order. Every subscribed partition is in exactly one set.</summary>
    IReadOnlyList<PartitionSet> Assign(IReadOnlyList<Reader> readers, KnownTopics topics);
}
