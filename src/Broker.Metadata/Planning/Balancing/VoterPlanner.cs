using Broker.Model;

namespace Broker.Metadata;

// A replacement adds the new voter first, so the quorum never tolerates fewer failures than before. A new metadata
// leader may find it half done. An even number of voters tolerates no more failures than one fewer, so in that case the
// old voter is only removed.

/// <summary>Chooses the next change of the metadata voters. Pure.</summary>
internal static class VoterPlanner
{
    /// <summary>
    /// The observers that complete a quorum of three, from other racks if possible. None unless there are enough,
    /// because two voters tolerate no more failures than one.
    /// </summary>
    /// <param name="candidates">The healthy observers, the most suitable first.</param>
    public static IEnumerable<BrokerId> Additions(
        ClusterImage image, IReadOnlyCollection<BrokerId> voters, IReadOnlyCollection<BrokerId> candidates)
    {
        if (voters.Count >= DefaultReplication.SafeFactor
            || voters.Count + candidates.Count < DefaultReplication.SafeFactor
            || !voters.All(voter => image.IsAlive(voter) && image.MayLead(voter)))
        {
            return [];
        }

        RackMap racks = image.Racks;
        List<BrokerId> all = [.. voters];
        while (all.Count < DefaultReplication.SafeFactor)
            all.Add(candidates.Except(all).MinBy(broker => all.Count(voter => racks.AreTogether(voter, broker))));
        return all.Skip(voters.Count);
    }

    /// <param name="lost">The voters that have been down for too long.</param>
    /// <param name="candidates">The healthy observers, the most suitable first.</param>
    /// <param name="repairsRacks">Whether to break up a rack whose loss would end the quorum.</param>
    public static VoterReplacement? Next(
        ClusterImage image,
        IReadOnlyCollection<BrokerId> voters,
        IReadOnlyCollection<BrokerId> lost,
        IReadOnlyCollection<BrokerId> candidates,
        bool repairsRacks)
    {
        RackMap racks = image.Racks;
        BrokerId[] staying = [.. voters.Except(lost).Order()];
        int VotersNear(BrokerId broker) => staying.Count(voter => racks.AreTogether(voter, broker));

        bool isOdd = voters.Count % 2 == 1;
        BrokerId? best = candidates.OrderBy(VotersNear).Cast<BrokerId?>().FirstOrDefault();
        if (lost.Count > 0)
            return new VoterReplacement(lost.Min(), isOdd ? best : null, isOdd && best is null, "is down");

        // Of two voters, removing one would leave a single copy of the metadata.
        bool isWhole = voters.Count >= 3 && voters.All(voter => image.IsAlive(voter) && !image.IsInMaintenance(voter));
        if (!repairsRacks || !isWhole || racks.Count([.. voters, .. candidates]) < 3)
            return null;

        BrokerId crowded = staying.Reverse().MaxBy(VotersNear);
        bool isDecisive = VotersNear(crowded) >= 2 && 2 * VotersNear(crowded) >= voters.Count;
        return isDecisive && (!isOdd || (best is { } next && VotersNear(next) + 1 < VotersNear(crowded)))
            ? new VoterReplacement(crowded, isOdd ? best : null, false, "is in a rack whose loss would end the quorum")
            : null;
    }
}
