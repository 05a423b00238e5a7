using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Admin.Checks;

/// <summary>The metadata quorum, as a check sees it.</summary>
/// <param name="Missing">The voters that are unreachable or have lost their log.</param>
/// <param name="Silent">Why the quorum does not respond, or null.</param>
internal sealed record QuorumState(
    IReadOnlyList<BrokerId> Voters, IReadOnlyList<BrokerId> Missing, IReadOnlyList<BrokerId> Diverged, string? Silent)
{
    private const string NoLeader = "it has no leader";

    /// <summary>Why the voters have no majority, or null.</summary>
    public string? Lost => Missing.Count > 0 && 2 * Missing.Count >= Voters.Count
        ? $"{Missing.Count} of {Voters.Count} voters ({string.Join(", ", Missing)}) are unreachable or have lost "
            + "their metadata log"
        : null;

    /// <summary>Whether the missing voters may be running, and be a majority without this broker.</summary>
    public bool MayWorkElsewhere { get; init; }

    /// <summary>Why this broker's image may be stale, or null.</summary>
    public string? Outage => Lost ?? Silent;

    public bool IsElecting => Outage == NoLeader;

    public static QuorumState Of(QuorumDescription quorum, Func<BrokerId, bool> isUnreachable)
    {
        QuorumMember[] voters = [.. quorum.Members.Where(member => member.IsListed)];
        return new QuorumState(
            [.. voters.Select(voter => voter.Broker)],
            [.. voters.Where(voter => !voter.Votes || voter.LogEnd < 0).Select(voter => voter.Broker)],
            quorum.Diverged,
            quorum.Leadership.Leader == BrokerId.None ? NoLeader : null)
        {
            MayWorkElsewhere = 2 * voters.Count(each => each.LogEnd < 0 && isUnreachable(each.Broker)) > voters.Length,
        };
    }
}
