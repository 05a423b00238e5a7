namespace Broker.Server.Partitions.Teams;

/// <summary>How a team's limit on stored bytes treats a batch.</summary>
internal enum WriteKind : byte
{
    /// <summary>The broker moves existing records, such as dead letters. They are counted, and never refused.</summary>
    Broker,

    /// <summary>Refused at the limit.</summary>
    Client,

    /// <summary>A client deletes keys of a compacted topic, which it can do at the limit too.</summary>
    Tombstones,

    /// <summary>A queue gets its dead letters back, which it can do at the limit too.</summary>
    Redrive,
}
