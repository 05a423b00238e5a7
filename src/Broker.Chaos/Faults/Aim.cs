namespace Broker.Chaos.Faults;

/// <summary>Who is hit.</summary>
internal enum Aim
{
    /// <summary>Whoever leads one of the workload's partitions.</summary>
    Leader,

    /// <summary>Whoever leads the metadata group.</summary>
    MetadataLeader,

    /// <summary>Whoever coordinates groups or transactions.</summary>
    Coordinator,

    /// <summary>Any one.</summary>
    One,

    /// <summary>As many as may be missing while the others go on.</summary>
    Minority,

    /// <summary>So many that nothing can be written.</summary>
    Majority,

    All,

    /// <summary>No broker: clients.</summary>
    Clients,

    /// <summary>No broker: the program under test.</summary>
    Program,
}
