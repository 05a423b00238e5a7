namespace Broker.Raft;

/// <summary>Why a replica started an election.</summary>
internal enum CampaignReason : byte
{
    /// <summary>It has not started one.</summary>
    None,

    /// <summary>
    /// The owner called <see cref="RaftCore.Campaign"/>, usually to give a new group its first leader.
    /// </summary>
    Asked,

    /// <summary>Election timeout: it did not hear from a leader (§3.4).</summary>
    Silence,

    /// <summary>The leader's process ended; see <see cref="RaftCore.PeerGone"/>.</summary>
    ProcessGone,

    /// <summary>Leadership transfer: the leader sent TimeoutNow (§3.10).</summary>
    HandedOver,
}
