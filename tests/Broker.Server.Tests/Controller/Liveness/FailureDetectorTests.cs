using Broker.Model;
using Broker.Server.Controller.Liveness;
using Xunit;

namespace Broker.Server.Tests.Controller.Liveness;

public sealed class FailureDetectorTests
{
    [Theory]
    [InlineData("healthy", "Outbound Inbound", "Serving TwoWay listed")]
    [InlineData("not connected yet", "", "Serving Lost listed")]
    [InlineData("just killed", "SessionLost ProcessEnded ProcessAbsent Closed Exited", "Stopped SeenToExit listed")]
    [InlineData("killed earlier", "Fenced SessionExpired ProcessEnded Closed Exited", "Stopped SeenToExit")]
    [InlineData("killed during our pause", "ProcessEnded Closed Exited SelfWasPaused", "Stopped Exited")]
    [InlineData("restarting", "Outbound Inbound ProcessEnded ProcessAbsent", "Stopped TwoWay")]
    [InlineData("host just died", "SessionLost", "Serving Lost listed")]
    [InlineData("host died, just fenced", "Fenced SessionLost", "Fenced Lost listed")]
    [InlineData("host died earlier", "Fenced SessionExpired", "Fenced Lost")]
    [InlineData("silent only to us", "SessionExpired", "Silent Lost listed")]
    [InlineData("link drops packets", "SessionExpired Relayed ProcessHeard", "Serving Relayed listed")]
    [InlineData("firewall resets", "ProcessEnded Closed Relayed ProcessHeard", "Serving Relayed listed")]
    [InlineData("firewall resets, no relay", "ProcessEnded Closed Inbound ProcessHeard", "Serving Refused listed")]
    [InlineData("firewall resets both ways", "ProcessEnded Closed", "Stopped Refused")]
    [InlineData("cannot dial us", "Outbound", "Serving OneWay listed")]
    [InlineData("hung disk", "Fenced Outbound Inbound ProcessImpaired", "Impaired TwoWay listed")]
    [InlineData("leaving", "Fenced Outbound Inbound", "Fenced TwoWay")]
    [InlineData("refused before we saw it register", "Closed ProcessAbsent", "Serving Refused listed")]
    [InlineData("no quorum: fenced and back", "SelfIsCutOff Fenced Outbound Inbound", "Serving TwoWay listed")]
    [InlineData("no quorum: fenced and silent", "SelfIsCutOff Fenced SessionExpired", "Fenced Lost")]
    [InlineData("no quorum: host died", "SelfIsCutOff SessionExpired", "Silent Lost listed")]
    [InlineData("no quorum: died before our start", "SelfIsCutOff Closed ProcessAbsent", "Stopped Refused")]
    [InlineData("no quorum: a peer saw it exit", "SelfIsCutOff Closed ProcessAbsent ExitReported", "Stopped Exited")]
    [InlineData("no quorum: starting", "SelfIsCutOff Fenced Outbound Inbound ProcessAbsent", "Stopped TwoWay")]
    [InlineData("no quorum: serves", "Fenced Outbound Inbound ProcessEnded SuccessorServes", "Serving TwoWay listed")]
    public void A_registered_peer(string situation, string signs, string verdict)
    {
        PeerSigns all = signs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Enum.Parse<PeerSigns>)
            .Aggregate(PeerSigns.Registered | PeerSigns.Dialled, (left, right) => left | right);

        (PeerState state, PeerContact contact, bool isListed) = FailureDetector.OfPeer(all);

        Assert.Equal($"{situation}: {verdict}", $"{situation}: {state} {contact}{(isListed ? " listed" : "")}");
    }

    [Theory]
    [InlineData(true, "ProcessEnded, ProcessAbsent, Closed, Exited")]
    [InlineData(true, "SelfIsCutOff, ProcessAbsent, Closed, ExitReported")]
    [InlineData(true, "ProcessEnded, ProcessAbsent, Outbound")]
    [InlineData(true, "SelfIsCutOff, SuccessorServes, Outbound, Inbound")]
    [InlineData(false, "SelfIsCutOff, SessionExpired")]
    [InlineData(false, "SelfIsCutOff, ProcessEnded, ProcessAbsent, Closed")]
    [InlineData(false, "SelfIsCutOff, ProcessEnded, ProcessAbsent, Closed, Relayed, ProcessHeard")]
    [InlineData(false, "ProcessAbsent, Closed, Exited")]
    [InlineData(false, "ProcessAbsent, SuccessorServes, Outbound")]
    public void An_exit_needs_proof(bool hasExited, string signs) => Assert.Equal(
        hasExited,
        FailureDetector.OfPeer(Enum.Parse<PeerSigns>(signs) | PeerSigns.Registered | PeerSigns.Dialled).HasExited);

    [Fact]
    public void No_observation_makes_an_unregistered_broker_alive() => Assert.DoesNotContain(
        Enumerable.Range(0, 2 * (int)Enum.GetValues<PeerSigns>().Max()).Select(bits => (PeerSigns)bits),
        signs => !signs.HasFlag(PeerSigns.Registered) && FailureDetector.OfPeer(signs).IsAlive);

    /// <param name="peers">The contact with brokers 2, 3 and so on. Brokers 1 to 3 vote.</param>
    [Theory]
    [InlineData("", "Lost Lost", "None")]
    [InlineData("cut-off", "TwoWay Lost", "None")]
    [InlineData("cut-off", "Lost Lost", "NoMajority stale minority beyond=2,3")]
    [InlineData("cut-off", "Refused Refused", "None stale minority beyond=2,3")]
    [InlineData("cut-off", "SeenToExit Exited", "None stale")]
    [InlineData("cut-off", "Relayed Relayed", "None")]
    [InlineData("cut-off", "Lost Lost TwoWay", "None stale beyond=2,3")]
    [InlineData("cut-off", "Lost Lost TwoWay TwoWay", "None stale beyond=2,3")]
    [InlineData("cut-off", "Exited Exited TwoWay TwoWay", "None")]
    [InlineData("cut-off", "Lost Lost TwoWay Lost", "NoMajority stale minority beyond=2,3,5")]
    [InlineData("left-out", "OneWay OneWay", "CannotBeDialled minority")]
    [InlineData("left-out", "Lost Lost", "CannotDial minority")]
    [InlineData("left-out cut-off", "Lost Lost", "CannotDial stale minority beyond=2,3")]
    public void This_broker(string state, string peers, string expected)
    {
        Dictionary<BrokerId, PeerVerdict> verdicts = peers.Split(' ').Index().ToDictionary(
            each => new BrokerId(each.Index + 2),
            each => new PeerVerdict(PeerState.Serving, Enum.Parse<PeerContact>(each.Item), IsListed: true));
        string[] states = state.Split(' ');

        OwnVerdict own = FailureDetector.OfSelf(
            states.Contains("cut-off"), states.Contains("left-out"), verdicts, [new(1), new(2), new(3)]);

        Assert.Equal(
            expected,
            $"{own.Isolation}{(own.MayMissChanges ? " stale" : "")}{(own.IsInMinority ? " minority" : "")}"
                + (own.BeyondSplit.Count > 0 ? $" beyond={string.Join(',', own.BeyondSplit)}" : ""));
    }
}
