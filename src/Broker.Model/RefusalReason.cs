namespace Broker.Model;

/// <summary>
/// Why a request was refused, where its error code has several meanings. The numbers are on the wire, and the names in
/// the HTTP API. A broker of 1.4.0 maps a metadata leader's reason above 21 to UNKNOWN_SERVER_ERROR.
/// </summary>
internal enum RefusalReason : short
{
    InvalidTopicName = 0,
    TopicAlreadyExists = 1,
    UnknownTopic = 2,
    UnknownTopicId = 3,
    InvalidPartitions = 4,
    InvalidReplicationFactor = 5,
    InvalidReplicaAssignment = 6,
    InvalidConfig = 7,
    InternalTopic = 8,
    InvalidRequest = 9,
    NoReassignmentInProgress = 10,

    /// <summary>Another live broker has the broker's id.</summary>
    DuplicateBroker = 11,
    WrongCluster = 12,

    /// <summary>The broker's version does not know the cluster's feature level.</summary>
    UnsupportedLevel = 13,

    /// <summary>The request needs a higher feature level than the cluster's.</summary>
    LevelTooOld = 14,

    /// <summary>The caller's process is not the one that is registered.</summary>
    StaleBroker = 15,

    /// <summary>The cluster cannot change to the requested feature level.</summary>
    InvalidLevel = 16,

    /// <summary>No broker could take the replicas.</summary>
    NoRoom = 17,
    UnknownBroker = 18,

    /// <summary>The change would exceed a memory budget.</summary>
    BudgetFull = 19,
    TeamLimit = 20,

    /// <summary>The change would discard data of a protected topic. No force option overrides that.</summary>
    Protected = 21,

    /// <summary>The deletion would discard jobs or messages, and so needs force.</summary>
    NotEmpty = 22,

    /// <summary>The exchange has bindings, or the connection has queues, so its removal needs force.</summary>
    InUse = 23,

    /// <summary>The queue has its maximum of messages, so its overflow rule applies.</summary>
    LengthLimit = 24,

    /// <summary>The partition's backlog has reached a limit, and no overflow rule applies.</summary>
    BacklogFull = 25,
    RenewalDisabled = 26,

    /// <summary>The peer is connected to another process with a copy of the caller's data directory.</summary>
    CopiedDirectory = 27,

    /// <summary>The peer is still starting.</summary>
    Starting = 28,

    /// <summary>The standby host is writing its directory for a promotion.</summary>
    Promoting = 29,

    /// <summary>The retired host may have records that the active site lacks.</summary>
    NeedsRescue = 30,
}
