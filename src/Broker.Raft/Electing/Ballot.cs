using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The tally of one election or pre-vote. Only a voter's first response counts, and the configuration decides who is a
/// voter. The candidate wins with a majority of non-abstaining votes (§3.4). It also wins unanimously, whatever the
/// voters have lost, because no voter then has a more up-to-date log. Unless the group is relaxed, a quarantined voter
/// need only respond for that (docs/design/durability.md).
/// </summary>
internal sealed class Ballot(Configuration configuration, BrokerId candidate, bool isRelaxed)
{
    // A voter that has responded is in exactly one of the first three lists. _abstaining holds those that abstain,
    // whether they granted or rejected. _quarantined is a subset of both _rejected and _abstaining.
    private readonly List<BrokerId> _granted = [];
    private readonly List<BrokerId> _grantedAbstaining = [];
    private readonly List<BrokerId> _rejected = [];
    private readonly List<BrokerId> _abstaining = [];
    private readonly List<BrokerId> _quarantined = [];

    public bool IsWon => IsWonWithoutQuarantined || IsWonByMajority || configuration.AllVoters.All(HasGranted);

    public bool IsWonByMajority => configuration.Elects(
        candidate, _granted.Contains, _abstaining.Contains);

    /// <summary>
    /// Whether a voter that is not quarantined has rejected, and the rest cannot form a non-abstaining majority.
    /// </summary>
    public bool IsLost => _rejected.Count > _quarantined.Count && !configuration.Elects(
        candidate,
        voter => !_rejected.Contains(voter) && !_grantedAbstaining.Contains(voter),
        _abstaining.Contains);

    /// <summary>
    /// Whether all voters that are not quarantined have granted, and form a quorum. Without this rule, one corrupt disk
    /// and a torn write on another would block the group permanently.
    /// </summary>
    private bool IsWonWithoutQuarantined => _quarantined.Count > 0
        && configuration.AllVoters.All(voter => HasGranted(voter) || _quarantined.Contains(voter))
        && configuration.Elects(candidate, HasGranted, _quarantined.Contains);

    /// <summary>Whether a voter has rejected, and the rest cannot form a quorum without the dead voters.</summary>
    public bool IsLostWithout(Predicate<BrokerId> isGone) => _rejected.Count > 0 && !configuration.Elects(
        candidate,
        voter => !_rejected.Contains(voter) && !_grantedAbstaining.Contains(voter) && !isGone(voter),
        _abstaining.Contains);

    public bool WasRejectedBy(BrokerId voter) => _rejected.Contains(voter);

    public void Record(in RaftMessage reply)
    {
        if (HasGranted(reply.From) || _rejected.Contains(reply.From))
            return;

        if (!isRelaxed && reply is { Rejected: true, Abstains: true, LacksTailOnly: false })
            _quarantined.Add(reply.From);

        // One of two voters decides alone if the other abstains, so neither may abstain only for some candidates.
        bool hasPair = configuration.Voters.Voters.Length == 2 || configuration.Outgoing?.Voters.Length == 2;
        Record(reply.From, !reply.Rejected, reply.Abstains || (hasPair && !reply.Rejected && reply.LacksTailOnly));
    }

    public void Record(BrokerId voter, bool granted, bool abstains)
    {
        if (HasGranted(voter) || _rejected.Contains(voter))
            return;

        (!granted ? _rejected : abstains ? _grantedAbstaining : _granted).Add(voter);
        if (abstains)
            _abstaining.Add(voter);
    }

    private bool HasGranted(BrokerId voter) => _granted.Contains(voter) || _grantedAbstaining.Contains(voter);
}
