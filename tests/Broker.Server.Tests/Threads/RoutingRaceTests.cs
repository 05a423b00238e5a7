using Broker.Interleaving;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Lanes;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class RoutingRaceTests
{
    [Fact]
    public void No_call_is_active_once_closing_has_finished() => Interleavings.Explore(ClosingAsync);

    [Fact]
    public void A_call_ends_when_its_lane_fails_as_its_leader_moves() => Interleavings.Explore(async run =>
    {
        var cluster = new FakeCluster();
        TopicImage topic = cluster.AddTopic("jobs", 1);
        cluster.Overlay(topic, 0, leader: 3, epoch: 9);
        var lane = new LaneClient(new(2), cluster, 1 << 20, run.Time);
        var stop = new CancellationTokenSource();
        CallContext caller = new(Principal.Anonymous, "", "", "", stop.Token);
        var call = new ReceiveCall(caller, topic.Id, [new(0, 0)], "jobs", Guid.Empty, true);
        ProtocolWriter request = CallCodec.Write(call, default);
        _ = run.Together(lane.Tick, lane.Tick, stop.Cancel);
        _ = run.Start(() => lane.RunAsync(() => throw new IOException("refused")));
        using RoutedResult result = await lane.CallAsync(call, request);
        Assert.True(result.Parts[0].IsRetriable);
    });

    [Fact]
    public void A_record_that_is_received_again_as_it_is_settled_stays_held() => Interleavings.Explore(async run =>
    {
        var table = new UnsettledMessages();
        var record = new IncomingRecord(0, 7, 0);
        Delivery first = table.GetOrAdd(record);

        await run.Together(() => table.Remove(first), () => table.Add([record]), () => table.OffsetsIn(0));
        Delivery second = Assert.Single(table.FindAll(_ => true));
        Assert.NotSame(first, second);
        Assert.Equal([7], table.OffsetsIn(0));

        Task emptied = run.Start(table.WhenEmpty);
        table.Remove(second);
        await emptied;
    });

    [Fact]
    public void A_receive_that_times_out_as_its_turn_comes_keeps_no_place() => Interleavings.Explore(async run =>
    {
        var lines = new ReceiveLines(run.Time);
        IDisposable?[] places = await Task.WhenAll(Enumerable.Range(0, ReceiveLines.Width).Select(_ => EnterAsync()));
        Task<IDisposable?> waiting = EnterAsync();
        await run.Together(places[0]!.Dispose, () => run.Time.Advance(LeaderBench.Timeout));
        (await waiting)?.Dispose();
        Assert.NotNull(await EnterAsync());
        Assert.Null(await EnterAsync());

        Task<IDisposable?> EnterAsync() =>
            lines.EnterAsync(new("g", default), LeaderBench.Timeout, CancellationToken.None);
    }, seeds: 100);

    internal static async Task ClosingAsync(Run run)
    {
        var calls = new ActiveCalls();
        bool isClosed = false;
        _ = run.Start(() =>
        {
            if (!calls.TryEnter())
                return;

            Assert.False(isClosed);
            calls.Leave();
        });
        await calls.CloseAsync();
        isClosed = true;
    }
}
