using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Controller.Liveness;
using Broker.Server.Controller.Membership;
using Broker.Server.Partitions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Controller;

/// <summary>What broker 1 thinks of a partition that brokers 3, 1 and 2 have, and 3 leads.</summary>
public sealed class ClusterViewTests
{
    private static readonly BrokerId Self = new(1);
    private static readonly BrokerId Second = new(2);
    private static readonly BrokerId Leader = new(3);
    private static readonly Term Epoch = new(4);

    private readonly FakeTimeProvider _time = new();
    private readonly MetadataGroupFake _group = new();
    private readonly PeerSessions _sessions;
    private readonly Reach _reach;
    private readonly ClusterView _view;
    private LeaderView? _own = new(Leader, Epoch);

    public ClusterViewTests()
    {
        _sessions = new PeerSessions(_time, TimeSpan.FromSeconds(6));
        IMetadataLog log = _group.Join(Self);
        var watch = new MetadataWatch(log, _time);
        watch.Begin();
        var settling = new LeaderSettling(Self, _ => true, (_, _, _) => Task.CompletedTask, _time);
        _reach = new Reach(_sessions, watch);
        _view = new ClusterView(Self, watch, _reach, settling, _ => _own);
        _group.Commit(new ClusterCreated(ClusterId.New(new Random(1)), FeatureLevel.Newest));
        foreach (BrokerId broker in (BrokerId[])[Self, Second, Leader, new BrokerId(4)])
        {
            _group.Commit(new BrokerRegistered(
                broker, default, ProcessOf(broker), default, [], "", FeatureLevel.Oldest, FeatureLevel.Newest));
        }

        AddTopic("orders", [Leader, Self, Second]);
    }

    private TopicImage Topic => _view.Image.FindTopic("orders")!;

    [Fact]
    public void Readers_are_sent_to_the_leader()
    {
        Connect(Second);
        Connect(Leader);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(new LeaderView(Leader, Epoch), _view.ReaderOf(Topic, 0));
    }

    [Fact]
    public void While_a_majority_can_still_elect_readers_wait_for_the_new_leader()
    {
        Connect(Second);
        Kill(Leader);
        _own = new LeaderView(BrokerId.None, Epoch);
        Assert.Equal(new LeaderView(BrokerId.None, Epoch), _view.ReaderOf(Topic, 0));
    }

    [Fact]
    public void A_live_broker_whose_leadership_has_ended_is_not_named_until_it_is_elected_again()
    {
        _own = null;
        _view.FormerLeaders.Replace(Leader, [new Leadership(Topic.Id.Value, 0, Epoch.Value)]);
        Assert.Equal(new LeaderView(BrokerId.None, Epoch), _view.ReaderOf(Topic, 0));
        Assert.True(_view.IsOffline(Topic, 0));

        _group.Commit(new LeadershipReported([new LeadershipReport(Topic.Id, 0, new Term(5), Leader, [Leader])]));
        Assert.Equal(Leader, _view.ReaderOf(Topic, 0).Leader);
        Assert.False(_view.IsOffline(Topic, 0));
    }

    [Fact]
    public void The_last_replica_is_shown_to_readers_and_is_nobodys_leader()
    {
        Kill(Leader);
        Kill(Second);
        _own = new LeaderView(BrokerId.None, new Term(5));
        Assert.Equal(new LeaderView(Self, new Term(5)), _view.ReaderOf(Topic, 0));
        Assert.Equal(new LeaderView(BrokerId.None, new Term(5)), _view.LeaderOf(Topic, 0));
    }

    [Fact]
    public void A_replica_that_still_follows_a_leader_is_not_shown_in_its_place()
    {
        Kill(Leader);
        Kill(Second);
        Assert.Equal(new LeaderView(BrokerId.None, Epoch), _view.ReaderOf(Topic, 0));
    }

    [Fact]
    public void Brokers_that_only_fell_silent_are_waited_for_as_long_as_a_session()
    {
        Connect(Leader);
        Connect(Second);
        Disconnect(Leader);
        Disconnect(Second);
        _own = new LeaderView(BrokerId.None, Epoch);
        Assert.Equal(new LeaderView(Leader, Epoch), _view.ReaderOf(Topic, 0));

        _time.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal(new LeaderView(Self, Epoch), _view.ReaderOf(Topic, 0));
    }

    [Fact]
    public void A_broker_without_a_replica_shows_one_that_lives()
    {
        AddTopic("elsewhere", [Leader, new BrokerId(4), Second]);
        _own = null;
        Connect(Second);
        Kill(Leader);
        Kill(new BrokerId(4));
        Assert.Equal(new LeaderView(Second, Epoch), _view.ReaderOf(_view.Image.FindTopic("elsewhere")!, 0));
    }

    [Fact]
    public void A_broker_that_died_was_alive_lately_for_as_long_as_a_session_also_when_fenced()
    {
        Connect(Leader);
        Kill(Leader);
        _group.Commit(new BrokerFenced(Leader, ProcessOf(Leader)));
        _time.Advance(TimeSpan.FromSeconds(6));
        Assert.False(_view.IsAlive(Leader));
        Assert.True(_view.WasAliveLately(Leader));

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(_view.WasAliveLately(Leader));
        Assert.True(_view.WasAliveLately(Second));
    }

    [Fact]
    public void A_fenced_broker_that_is_heard_again_is_not_alive_before_it_registers()
    {
        Kill(Leader);
        _group.Commit(new BrokerFenced(Leader, ProcessOf(Leader)));
        Connect(Leader);
        Assert.False(_view.WasAliveLately(Leader));
    }

    [Fact]
    public void A_broker_that_knows_no_metadata_leader_sends_clients_to_another_one()
    {
        Assert.Equal(Second, _view.Controller);
        Kill(Second);
        Assert.Equal(Leader, _view.Controller);
        Kill(Leader);
        Kill(new BrokerId(4));
        Assert.Equal(Self, _view.Controller);
    }

    [Fact]
    public void A_fenced_leader_is_named_by_the_replicas_that_follow_it()
    {
        _group.Commit(new BrokerFenced(Leader, ProcessOf(Leader)));
        Assert.Equal(BrokerId.None, _view.LeaderOf(Topic, 0).Leader);

        _reach.Dialled.Add(Leader);
        Assert.Equal(new LeaderView(Leader, Epoch), _view.LeaderOf(Topic, 0));
    }

    [Fact]
    public void Without_a_metadata_leader_a_broker_without_a_replica_names_a_fenced_leader_that_responds()
    {
        _own = null;
        _group.Commit(new BrokerFenced(Leader, ProcessOf(Leader)));
        _reach.Dialled.Add(Leader);
        Assert.Equal(BrokerId.None, _view.LeaderOf(Topic, 0).Leader);

        _reach.IsCutOff = true;
        Assert.Equal(new LeaderView(Leader, Epoch), _view.LeaderOf(Topic, 0));

        _reach.Dialled.Clear();
        Assert.Equal(BrokerId.None, _view.LeaderOf(Topic, 0).Leader);
    }

    [Theory]
    [InlineData(3, 4)]
    [InlineData(4, 5)]
    public void An_isolated_broker_offers_the_other_replicas_in_an_epoch_that_clients_accept(int replicas, int epoch)
    {
        AddTopic("wide", [.. ((BrokerId[])[Leader, Self, Second, new(4)])[..replicas]]);
        TopicImage wide = _view.Image.FindTopic("wide")!;
        _own = new LeaderView(BrokerId.None, Epoch);
        Assert.Empty(_view.PossibleLeaders(wide, 0));

        _reach.IsCutOff = true;
        _view.FormerLeaders.Replace(Leader, [new Leadership(wide.Id.Value, 0, Epoch.Value)]);
        Assert.Equal(
            ((int[])[3, 2, 4])[..(replicas - 1)].Select(id => new LeaderView(new BrokerId(id), new Term(epoch))),
            _view.PossibleLeaders(wide, 0));
    }

    [Fact]
    public void The_replicas_beyond_a_split_are_offered_before_a_former_leader_on_this_side()
    {
        BrokerId fourth = new(4);
        AddTopic("far", [Leader, Second, fourth]);
        _own = null;
        _reach.IsCutOff = true;
        _group.Commit(new BrokerFenced(Second, ProcessOf(Second)));
        _group.Commit(new BrokerFenced(fourth, ProcessOf(fourth)));

        Assert.Equal(
            [Second, fourth, Leader],
            _view.PossibleLeaders(_view.Image.FindTopic("far")!, 0).Select(each => each.Leader));
    }

    [Fact]
    public void A_partition_that_is_being_reassigned_may_be_led_beyond_a_split()
    {
        BrokerId fourth = new(4);
        AddTopic("far", [Leader, Second, fourth]);
        TopicId far = _view.Image.FindTopic("far")!.Id;
        _group.Commit(new PartitionsReassigned([new(far, 0, [Leader, Self, fourth])]));
        _own = null;
        _group.Commit(new BrokerFenced(Leader, ProcessOf(Leader)));
        Assert.Empty(_view.PossibleLeaders(_view.Image.FindTopic(far)!, 0));

        _group.Commit(new BrokerFenced(fourth, ProcessOf(fourth)));
        Assert.Equal(
            [Leader, fourth, Second],
            _view.PossibleLeaders(_view.Image.FindTopic(far)!, 0).Select(each => each.Leader));
    }

    private static ProcessIncarnation ProcessOf(BrokerId broker) => new(new Guid(broker.Value, 2, 2, new byte[8]));

    private static PeerIdentity PeerOf(BrokerId broker) => new(ClusterId.Empty, broker, default, ProcessOf(broker));

    private void AddTopic(string name, ImmutableArray<BrokerId> replicas)
    {
        var id = new TopicId(new Guid(name.Length, 7, 7, new byte[8]));
        _group.Commit(new TopicCreated(id, name, [replicas], ImmutableSortedDictionary<string, string>.Empty));
        _group.Commit(new LeadershipReported([new LeadershipReport(id, 0, Epoch, Leader, replicas)]));
    }

    private void Connect(BrokerId broker) => ((IPeerObserver)_sessions).SessionUp(PeerOf(broker));

    private void Disconnect(BrokerId broker) => ((IPeerObserver)_sessions).SessionDown(PeerOf(broker));

    private void Kill(BrokerId broker)
    {
        Disconnect(broker);
        ((IPeerObserver)_sessions).ProcessGone(broker, ProcessOf(broker));
    }

    private sealed class Reach(PeerSessions sessions, MetadataWatch watch) : ILiveness
    {
        public HashSet<BrokerId> Dialled { get; } = [Self];

        public bool IsCutOff { get; set; }

        public OwnVerdict Own => new(IsCutOff, Isolation.None);

        public PeerVerdict Of(BrokerId broker) => FailureDetector.OfPeer(
            watch.Image.Brokers.GetValueOrDefault(broker) is not { } known
                ? PeerSigns.None
                : PeerSigns.Registered | (broker == Self ? 0 : sessions.SignsOf(broker, known.Process))
                    | (known.Fenced ? PeerSigns.Fenced : 0) | (IsCutOff ? PeerSigns.SelfIsCutOff : 0)
                    | (Dialled.Contains(broker) ? PeerSigns.Outbound | PeerSigns.Inbound : 0));
    }
}
