using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>The numbers are part of the peer protocol and of the recovery files.</summary>
internal enum RecoveryStep : byte
{
    ReadState = 0,
    ReadInventory = 1,

    /// <summary>Stop serving, so that the inventory no longer changes.</summary>
    Freeze = 2,

    /// <summary>Undo <see cref="Freeze"/>.</summary>
    Resume = 3,

    /// <summary>Accept the data loss, and recover together with the other survivors.</summary>
    Confirm = 4,
}

/// <summary>What <c>broker recover</c> sends to a broker. Repeating an order changes nothing.</summary>
/// <param name="Request">Null, except to freeze and to confirm.</param>
/// <param name="Hash">The <see cref="RecoveryProposal.Hash"/> of the plan that the operator has accepted.</param>
internal sealed record RecoveryOrder(RecoveryStep Step, RecoveryRequest? Request = null, string Hash = "")
{
    /// <summary>Null unless a confirmation makes this survivor read the backup.</summary>
    public RecoveryDownload? Download { get; init; }
}

/// <summary>The partitions that one survivor takes from a backup point, where its own logs are older.</summary>
/// <param name="Image">The metadata from which the recovery continues.</param>
internal sealed record RecoveryDownload(long Point, ClusterImage Image, IReadOnlyList<PartitionId> Partitions);
