namespace Broker.Metadata;

/// <summary>
/// What a cluster has agreed to write. New formats wait for a new level, and the level is raised only when every broker
/// knows it, so that a rolling upgrade never shows a broker data that it cannot read.
/// </summary>
internal static class FeatureLevel
{
    /// <summary>The oldest level that stored metadata can have.</summary>
    public const int Oldest = 1;

    /// <summary>
    /// The oldest level at which a broker serves. The metadata leader raises older metadata to it before any replica,
    /// extension or listener starts, so only code that reads stored data meets a lower level.
    /// </summary>
    public const int Floor = 13;

    /// <summary>The newest level that this build reads and writes.</summary>
    public const int Newest = 14;

    /// <summary>The image stores the old passwords of a rotation, and the configured ones that were replaced.</summary>
    public const int FormerPasswords = 14;

    /// <summary>Deleting a declared queue's overflow config removes its override, instead of setting one.</summary>
    public const int OverflowResets = 14;

    /// <summary>A broker reports to another one whether it could start again.</summary>
    public const int StartChecks = 14;

    /// <summary>See <see cref="ProducerIdEra"/>. A coordinator of release 1.4.0 lets a retired id go on.</summary>
    public const int ProducerIdEras = 14;

    /// <summary>A topic restore lists the offset gaps of its source for the new topic.</summary>
    public const int RestoredGaps = 14;

    /// <summary>A copied topic has a <see cref="TopicOrigin"/>, and lists the offset gaps of its source.</summary>
    public const int TopicOrigins = 14;

    /// <summary>A broker that supports this level tells its notes from the warnings that are not healthy.</summary>
    public const int HealthNotes = 14;

    // The levels up to the floor select no behavior. They decide how an old metadata log or backup point is replayed,
    // and which defaults its cluster was created with.
    public const int Reassignments = 2;
    public const int AccessControl = 7;
    public const int Balancer = 9;
    public const int StateBudgets = 9;
    public const int DefaultReplication = 10;
    public const int VerifiedBackups = 10;
    public const int AdaptiveCatchUp = 11;
    public const int CreationLevels = 12;
    public const int Protections = 12;
    public const int UnsubscribedOffsets = 12;
    public const int OffsetsPastGaps = 13;
    public const int QueueOverrides = 13;
}
