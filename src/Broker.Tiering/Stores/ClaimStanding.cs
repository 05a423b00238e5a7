using Broker.Metadata;
using Broker.Model;

namespace Broker.Tiering.Stores;

/// <summary>How the latest claim in a prefix relates to the one in a cluster's metadata.</summary>
internal enum ClaimStanding
{
    /// <summary>They are the same.</summary>
    Held,

    /// <summary>The metadata has the next claim, which is not in the store yet.</summary>
    Pending,

    /// <summary>The prefix is unused, or was transferred to this cluster.</summary>
    Claimable,

    /// <summary>The cluster has owned a prefix, but this one has no claims.</summary>
    Missing,

    /// <summary>Another cluster, or another copy of this one, owns the prefix.</summary>
    Foreign,
}

internal static class ClaimRules
{
    /// <summary>The first claim, or the first after a transfer. It allows no write until its successor.</summary>
    public static bool IsProvisional(ClusterImage image) => image.RemoteStorageClaim?.PreviousToken == 0;

    /// <param name="proposed">The token that this process has proposed last.</param>
    public static ClaimStanding Compare(StoreClaim? stored, ClusterImage image, long proposed)
    {
        ClaimStanding standing = Compare(stored, image.RemoteStorageClaim, image.ClusterId);
        if (!IsProvisional(image) || standing is ClaimStanding.Held or ClaimStanding.Missing)
            return standing;

        // The claim of an earlier metadata leader was never confirmed, and can be replaced.
        RemoteStorageClaimed own = image.RemoteStorageClaim!;
        if (standing == ClaimStanding.Foreign
            && (stored!.Cluster != image.ClusterId || stored.Generation > own.Generation))
        {
            return standing;
        }

        // If two brokers stored one token, each in its own directory, they would confirm each other.
        return own.Token == proposed && own.Generation == (stored?.Generation ?? 0) + 1
            ? ClaimStanding.Pending
            : ClaimStanding.Claimable;
    }

    private static ClaimStanding Compare(StoreClaim? stored, RemoteStorageClaimed? own, ClusterId cluster)
    {
        if (stored is null)
        {
            return own is null ? ClaimStanding.Claimable
                : own.Generation == 1 ? ClaimStanding.Pending
                : ClaimStanding.Missing;
        }

        if (stored.IsTransfer && stored.Cluster != cluster)
            return ClaimStanding.Foreign;
        if (own?.Generation == stored.Generation && own.Token == stored.Token)
            return ClaimStanding.Held;
        if (own?.Generation == stored.Generation + 1 && own.PreviousToken == stored.Token)
            return ClaimStanding.Pending;
        return stored.IsTransfer ? ClaimStanding.Claimable : ClaimStanding.Foreign;
    }
}
