using Broker.Model;
using Broker.Server.Node;
using Xunit;

namespace Broker.Server.Tests.Node;

public sealed class PeerRouteTests
{
    private static readonly ProcessIncarnation Registered = ProcessIncarnation.New(new Random(1));
    private static readonly ProcessIncarnation Other = ProcessIncarnation.New(new Random(2));

    private readonly PeerRoute _route = new(At("configured"));

    public PeerRouteTests() => _route.Register(At("registered"), Registered, session: null);

    [Fact]
    public void Every_candidate_is_tried_even_if_a_wrong_address_is_announced_repeatedly()
    {
        _route.Relay(At("relayed"));
        SortedSet<string> tried = [];
        for (int i = 0; i < 4 * PeerRoute.AttemptTicks; i++)
        {
            _route.Announce(At("announced"), session: null);
            tried.Add(_route.Current!.Value.Host);
            _route.Tick(session: null);
        }

        Assert.Equal(["announced", "configured", "registered", "relayed"], tried);
    }

    [Theory]
    [InlineData(true, "configured")]
    [InlineData(false, "registered")]
    public void A_session_is_kept_only_with_the_registered_process(bool isRegistered, string expected)
    {
        ProcessIncarnation session = isRegistered ? Registered : Other;
        _route.Announce(At("announced"), session);
        Assert.Equal(At("configured"), _route.Current);
        for (int i = 0; i < PeerRoute.RegistrationTicks; i++)
            _route.Tick(session);

        Assert.Equal(At(expected), _route.Current);
    }

    [Fact]
    public void An_unknown_broker_is_not_dialled_before_it_registers()
    {
        var route = new PeerRoute(null);
        route.Announce(At("announced"), session: null);
        Assert.Null(route.Current);
        route.Register(At("registered"), Registered, session: null);
        Assert.Equal(At("announced"), route.Current);
    }

    [Fact]
    public void An_unknown_broker_is_dialled_once_the_metadata_quorum_needs_it()
    {
        var route = new PeerRoute(null);
        route.Announce(At("announced"), session: null);
        route.Require();
        Assert.Equal(At("announced"), route.Current);
    }

    [Fact]
    public void Each_round_of_addresses_allows_more_time_to_connect()
    {
        List<string> tried = [];
        for (int i = 0; i < 6 * PeerRoute.AttemptTicks; i++)
        {
            tried.Add(_route.Current!.Value.Host);
            _route.Tick(session: null);
        }

        Assert.All(tried.TakeLast(2 * PeerRoute.AttemptTicks), host => Assert.Equal("registered", host));
    }

    private static HostAndPort At(string host) => new(host, 9192);
}
