namespace Broker.MetadataQuorum;

/// <summary>The state of a data directory's voter membership. The values are stored on disk.</summary>
internal enum VoterStage
{
    /// <summary>
    /// The bootstrap is agreed, or a leader has offered membership. The log's files may not exist yet.
    /// </summary>
    Noted = 0,

    /// <summary>The log's files were created, and must exist from now on.</summary>
    Begun = 1,

    /// <summary>Removed from the voters. It never bootstraps again, whatever its configuration says.</summary>
    Left = 2,
}
