using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>Finds a majority of the voters that have working disks and reach each other in both directions.</summary>
internal static class HealthyMajority
{
    public static bool IsAmong(IReadOnlyDictionary<BrokerId, MemberReport> reports, VoterList roll)
    {
        BrokerId[] healthy =
            [.. roll.Voters.Where(voter => reports.GetValueOrDefault(voter) is { Votes: true, IsImpaired: false })];
        return Contains(healthy, (roll.Voters.Count / 2) + 1);

        bool Contains(BrokerId[] voters, int needed) => needed == 0
            || (voters.Length >= needed
                && (Contains([.. voters[1..].Where(other => AreLinked(voters[0], other))], needed - 1)
                    || Contains(voters[1..], needed)));

        bool AreLinked(BrokerId one, BrokerId other) => reports[one].Reaches(other) && reports[other].Reaches(one);
    }
}
