using System.Collections.Concurrent;
using Broker.Interleaving;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Membership;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Monitoring;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class ServiceRaceTests
{
    [Fact]
    public void Fetch_sessions_stay_within_their_slots() => Interleavings.Explore(async run =>
    {
        var ids = new RandomIds(run.Random);
        var cache = new FetchSessionCache(2, TimeSpan.FromMinutes(1), run.Time, ids.NewSessionId);
        var rounds = new FetchRoundPool(new ResponseMemory(1 << 20));
        ConcurrentQueue<int> opened = [];
        await run.Together(Open, Open, Open);
        Assert.Equal(2, opened.Count(id => cache.Use(id) is not null));

        void Open()
        {
            using FetchRound round = rounds.Rent();
            opened.Enqueue(cache.Open(round, byId: true));
        }
    });

    [Fact]
    public void Traffic_is_counted_once_while_metrics_are_read() => Interleavings.Explore(async run =>
    {
        var traffic = new TopicTraffic(limit: 1, _ => true);
        await run.Together(
            () => traffic.Fetched("a", 1), () => traffic.Fetched("b", 2), () => traffic.Read(of => of.FetchedBytes));
        Assert.Equal([1L, 2L], traffic.Read(of => of.FetchedBytes).Select(each => each.Value).Order());
    });

    [Fact]
    public void A_leadership_change_during_a_heartbeat_is_still_reported() => Interleavings.Explore(async run =>
    {
        var cluster = new FakeCluster();
        var id = new PartitionId(cluster.AddTopic("orders", 1).Id, 0);
        LeadershipReport? current = null;
        var reporter = new LeadershipReporter(_ => current);
        reporter.Changed(id);
        await run.Together(() => reporter.Take(cluster.Image), () =>
        {
            current = new LeadershipReport(id.Topic, 0, new Term(99), cluster.Self, [cluster.Self]);
            reporter.Changed(id);
        });
        Assert.Single(reporter.Take(cluster.Image));
    }, seeds: 100);
}
