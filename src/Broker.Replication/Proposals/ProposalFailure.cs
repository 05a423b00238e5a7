namespace Broker.Replication;

/// <summary>Why a proposal was not acknowledged, and what is certain about its entry.</summary>
internal enum ProposalFailure : byte
{
    /// <summary>Nothing was appended: this replica does not lead.</summary>
    NotLeader,

    /// <summary>Nothing was appended: the disk refuses appends.</summary>
    StorageFull,

    /// <summary>Nothing was appended: the replica or its broker is stopping.</summary>
    Stopping,

    /// <summary>The entry was appended, but another leader truncated it: it will never be committed.</summary>
    Truncated,

    /// <summary>The entry is committed, but the ISR is smaller than the required number of replicas.</summary>
    NotEnoughReplicas,

    /// <summary>The entry was appended, but it is unknown whether it commits.</summary>
    Unknown,
}
