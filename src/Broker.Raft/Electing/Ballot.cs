using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// Who has answered a request for votes, each once. The configuration knows whose answers count. A majority elects, of
/// voters none of which abstains; or all of them do, whatever they have lost: then nobody has more than the candidate.
/// Unless the group is relaxed, a quarantined voter need only respond for that (docs/decisions/0026).
/// </summary>
internal sealed class Ballot(Configuration configuration, BrokerId candidate, bool isRelaxed)
{
    private readonly List<BrokerId> _granted = [];
    private readonly List<BrokerId> _grantedAbstaining = [];
    private readonly List<BrokerId> _refused = [];
    private readonly List<BrokerId> _abstaining = [];
    private readonly List<BrokerId> _quarantined = [];

    public bool IsWon => IsWonWithoutQuarantined || IsWonByMajority || configuration.AllVoters.All(HasGranted);

    public bool IsWonByMajority => configuration.Elects(
        candidate, _granted.Contains, _abstaining.Contains);

    /// <summary>Somebody has refused, and the rest can't be a majority of those who count.</summary>
    public bool IsLost => _refused.Count > _quarantined.Count && !configuration.Elects(
        candidate,
        voter => !_refused.Contains(voter) && !_grantedAbstaining.Contains(voter),
        _abstaining.Contains);

    /// <summary>Otherwise one bad disk and a torn write on another would block the group permanently.</summary>
    private bool IsWonWithoutQuarantined => _quarantined.Count > 0
        && configuration.AllVoters.All(voter => HasGranted(voter) || _quarantined.Contains(voter))
        && configuration.Elects(candidate, HasGranted, _quarantined.Contains);

    /// <summary>Whether a voter has refused, and the rest cannot elect without those that are gone.</summary>
    public bool IsLostWithout(Predicate<BrokerId> isGone) => _refused.Count > 0 && !configuration.Elects(
        candidate,
        voter => !_refused.Contains(voter) && !_grantedAbstaining.Contains(voter) && !isGone(voter),
        _abstaining.Contains);

    public bool WasRefusedBy(BrokerId voter) => _refused.Contains(voter);

    public void Record(in RaftMessage reply)
    {
        if (HasGranted(reply.From) || _refused.Contains(reply.From))
            return;

        if (!isRelaxed && reply is { Rejected: true, Abstains: true, LacksTailOnly: false })
            _quarantined.Add(reply.From);

        // One of two voters decides alone if the other abstains, so neither may abstain only for some candidates.
        bool hasPair = configuration.Voters.Voters.Length == 2 || configuration.Outgoing?.Voters.Length == 2;
        Record(reply.From, !reply.Rejected, reply.Abstains || (hasPair && !reply.Rejected && reply.LacksTailOnly));
    }

    public void Record(BrokerId voter, bool granted, bool abstains)
    {
        if (HasGranted(voter) || _refused.Contains(voter))
            return;

        (!granted ? _refused : abstains ? _grantedAbstaining : _granted).Add(voter);
        if (abstains)
            _abstaining.Add(voter);
    }

    private bool HasGranted(BrokerId voter) => _granted.Contains(voter) || _grantedAbstaining.Contains(voter);
}
