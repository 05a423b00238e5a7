namespace Broker.MetadataQuorum;

/// <summary>A broker's role in the metadata quorum, as far as the bootstrap is concerned.</summary>
internal enum BootstrapRole
{
    /// <summary>It has no metadata, and has not decided its role yet.</summary>
    Empty = 0,

    /// <summary>It has a voter's log, and reports the founders if it was one of them.</summary>
    InitialVoter = 1,

    /// <summary>An observer: it fetches the log and has no vote.</summary>
    Follower = 2,
}
