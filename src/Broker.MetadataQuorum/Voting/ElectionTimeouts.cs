using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// A voter's range of election timeouts. Each voter gets its own part of the configured range, by the rank of its id,
/// because two simultaneous candidates split the vote, which costs DotNext another whole timeout.
/// </summary>
internal static class ElectionTimeouts
{
    // The randomized share of a voter's part; the rest separates it from the next part. It must not be smaller: after a
    // voter change, two voters may share a part until one of them restarts.
    private const double LeftToChance = 0.5;

    public static (TimeSpan Shortest, TimeSpan Longest) Of(
        BrokerId voter, IReadOnlyCollection<BrokerId> voters, TimeSpan shortest, TimeSpan longest)
    {
        int before = voters.Count(other => other < voter);
        TimeSpan part = (longest - shortest) / (voters.Contains(voter) ? voters.Count : voters.Count + 1);
        TimeSpan from = shortest + (before * part);
        return (from, from + (LeftToChance * part));
    }
}
