using Broker.Model;
using static Broker.Server.Controller.Liveness.PeerSigns;

namespace Broker.Server.Controller.Liveness;

/// <summary>
/// Decides from observations what state a peer is in, and this broker itself (docs/design/failure-detection.md). Pure.
/// </summary>
internal static class FailureDetector
{
    public static PeerVerdict OfPeer(PeerSigns signs)
    {
        PeerContact contact = ContactOf(signs);

        // Without a metadata leader, no broker is fenced or unfenced, so the links decide instead.
        bool isCutOff = signs.Has(SelfIsCutOff);
        bool isFenced = signs.Has(Fenced) && !(isCutOff && contact >= PeerContact.Relayed);

        // A firewall that rejects connections looks like the end of the process, unless that is heard otherwise.
        bool hasEnded = (signs.Has(ProcessEnded) || (isCutOff && signs.Has(ProcessAbsent))) && !signs.Has(ProcessHeard);
        bool isAlive = signs.Has(Registered)
            && (signs.Has(ProcessImpaired) || signs.Has(SuccessorServes) || !(hasEnded || isFenced));
        PeerState state = !isAlive ? (hasEnded ? PeerState.Stopped : PeerState.Fenced)
            : signs.Has(SessionExpired) && contact != PeerContact.Relayed ? PeerState.Silent
            : signs.Has(ProcessImpaired) ? PeerState.Impaired
            : PeerState.Serving;
        bool isReplaced = contact >= PeerContact.Relayed && signs.Has(ProcessAbsent);
        return new PeerVerdict(state, contact, IsListed: isAlive || signs.Has(SessionLost))
        {
            HasExited = (hasEnded && (contact <= PeerContact.Exited || isReplaced))
                || (isCutOff && signs.Has(SuccessorServes)),
        };
    }

    /// <param name="isLeftOut">For a broker session, other brokers have had two-way links and this one none.</param>
    /// <param name="peers">The other registered brokers.</param>
    public static OwnVerdict OfSelf(
        bool isCutOff, bool isLeftOut, IReadOnlyDictionary<BrokerId, PeerVerdict> peers,
        IReadOnlyCollection<BrokerId> voters)
    {
        Isolation isolation = !isLeftOut ? Isolation.None
            : Count(contact => contact == PeerContact.OneWay) > 0 ? Isolation.CannotBeDialled
            : Isolation.CannotDial;
        if (!isCutOff)
            return new OwnVerdict(IsCutOff: false, isolation) { IsInMinority = isLeftOut };

        BrokerId[] unreachable = [.. peers.Keys.Where(peer => peers[peer].IsUnreachable).Order()];
        bool haveQuorum = 2 * voters.Count(unreachable.Contains) > voters.Count;
        if (!isLeftOut && AreMost(Count(contact => contact is PeerContact.Lost or PeerContact.OneWay)))
            isolation = Isolation.NoMajority;
        return new OwnVerdict(IsCutOff: true, isolation)
        {
            MayMissChanges = haveQuorum || AreMost(unreachable.Length + Count(each => each <= PeerContact.Exited)),
            BeyondSplit = haveQuorum || AreMost(unreachable.Length) ? unreachable : [],
            IsInMinority = isLeftOut || AreMost(unreachable.Length),
        };

        int Count(Predicate<PeerContact> matches) => peers.Values.Count(peer => matches(peer.Contact));

        // Half of the brokers keep serving without the voters, because they may be all that is left.
        bool AreMost(int brokers) => 2 * brokers > peers.Count + 1;
    }

    private static PeerContact ContactOf(PeerSigns signs) =>
        signs.Has(Outbound) ? (signs.Has(Inbound) ? PeerContact.TwoWay : PeerContact.OneWay)
        : signs.Has(Relayed) ? PeerContact.Relayed
        : signs.Has(Exited) ? (signs.Has(SelfWasPaused) ? PeerContact.Exited : PeerContact.SeenToExit)
        : signs.Has(Closed | ExitReported) ? PeerContact.Exited
        : signs.Has(Closed) ? PeerContact.Refused
        : signs.Has(Dialled) ? PeerContact.Lost
        : PeerContact.Unknown;

    private static bool Has(this PeerSigns signs, PeerSigns all) => (signs & all) == all;
}
