namespace Broker.MetadataQuorum;

/// <summary>
/// The request types between the brokers' metadata quorum services; the first value of every request.
/// </summary>
internal enum QuorumRequest
{
    /// <summary>Requests the peer's bootstrap state, and the founders if it knows them.</summary>
    BootstrapState = 1,

    /// <summary>Fetches the committed entries after an index.</summary>
    Follow = 2,

    /// <summary>Requests a read index from the leader: one that covers every entry committed so far.</summary>
    Barrier = 3,

    /// <summary>Requests the peer's status in the quorum, and exchanges the newest known voter sets.</summary>
    LocalVoter = 4,

    /// <summary>From the leader: asks an observer to prepare to become a voter.</summary>
    Offer = 5,

    /// <summary>To the leader: adds or removes a voter.</summary>
    Change = 6,

    /// <summary>Requests the hash of the image at an index.</summary>
    ImageHash = 7,

    /// <summary>The caller resigned as leader of a term. Returns the voter's log end, or nothing.</summary>
    Resigned = 8,

    /// <summary>The same, and the voter is to campaign at once.</summary>
    Campaign = 9,
}
