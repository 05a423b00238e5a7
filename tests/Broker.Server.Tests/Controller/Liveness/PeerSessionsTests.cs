using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Liveness;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Controller.Liveness;

public sealed class PeerSessionsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(6);
    private static readonly PeerIdentity Peer = new(ClusterId.Empty, new(2), default, new(Guid.NewGuid()));

    private readonly FakeTimeProvider _time = new();
    private readonly PeerSessions _sessions;

    public PeerSessionsTests() => _sessions = new PeerSessions(_time, Limit);

    private IPeerObserver Observer => _sessions;

    private PeerSigns Signs => _sessions.SignsOf(Peer.Broker, Peer.Process);

    [Fact]
    public void A_broker_that_was_never_heard_is_silent_after_the_limit()
    {
        _time.Advance(Limit);
        Assert.Equal(PeerSigns.None, Signs);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(PeerSigns.SessionExpired, Signs);
    }

    [Fact]
    public void A_session_of_any_length_is_no_silence_and_its_end_begins_one()
    {
        Observer.SessionUp(Peer);
        _time.Advance(2 * Limit);
        Assert.Equal(PeerSigns.None, Signs);

        Observer.SessionDown(Peer);
        _time.Advance(Limit);
        Assert.Equal(PeerSigns.SessionLost, Signs);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(PeerSigns.SessionExpired, Signs);

        Observer.SessionUp(Peer);
        Assert.Equal(PeerSigns.None, Signs);
    }

    [Fact]
    public void An_ended_process_stays_so_until_it_connects_itself()
    {
        PeerIdentity successor = Peer with { Process = new(Guid.NewGuid()) };
        Observer.ProcessGone(Peer.Broker, Peer.Process);
        Observer.SessionUp(successor);
        Assert.Equal(PeerSigns.ProcessEnded, Signs);
        Assert.Equal(PeerSigns.None, _sessions.SignsOf(Peer.Broker, successor.Process));

        Observer.SessionUp(Peer);
        Assert.Equal(PeerSigns.None, Signs);
    }
}
