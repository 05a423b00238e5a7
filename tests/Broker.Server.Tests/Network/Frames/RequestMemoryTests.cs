using Broker.Server.Network.Frames;
using Broker.Server.Timing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Network.Frames;

public sealed class RequestMemoryTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Deadlines _deadlines;
    private readonly RequestMemory _memory;
    private readonly List<string> _evicted = [];

    public RequestMemoryTests()
    {
        _deadlines = new Deadlines(_time);
        _memory = new RequestMemory(1000, _deadlines);
    }

    public void Dispose() => _deadlines.Dispose();

    [Fact]
    public async Task Whoever_comes_when_it_is_used_up_waits_until_some_is_given_back()
    {
        RequestAccount first = Account("first");
        RequestAccount second = Account("second");
        Assert.True(await first.TakeAsync(900));
        Task<bool> waiting = second.TakeAsync(200).AsTask();
        Assert.False(waiting.IsCompleted);
        first.Give(900);
        Assert.True(await waiting);
        Assert.Equal(200, _memory.Used);
    }

    [Fact]
    public async Task Concurrent_connections_stay_within_the_capacity_and_none_is_left_waiting()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => Task.Run(() => UseAsync(Account($"{i}")), token)))
            .WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, token);

        Assert.Equal(0, _memory.Used);

        async Task UseAsync(RequestAccount account)
        {
            for (int i = 0; i < 2000; i++)
            {
                Assert.True(await account.TakeAsync(400));
                account.FrameComplete();
                Assert.InRange(_memory.Used, 400, 1000);
                await Task.Yield();
                account.Give(400);
            }
        }
    }

    [Fact]
    public async Task A_quarter_is_kept_for_those_who_hold_nothing()
    {
        RequestAccount greedy = Account("greedy");
        Assert.True(await greedy.TakeAsync(700));
        Task<bool> more = greedy.TakeAsync(100).AsTask();
        Assert.False(more.IsCompleted);
        Assert.True(await Account("newcomer").TakeAsync(250));
        Assert.False(more.IsCompleted);
        greedy.Give(700);
        Assert.True(await more);
    }

    [Fact]
    public async Task Whoever_holds_nothing_is_served_before_whoever_holds_something()
    {
        RequestAccount holder = Account("holder");
        RequestAccount other = Account("other");
        Assert.True(await holder.TakeAsync(100));
        Assert.True(await other.TakeAsync(800));
        Task<bool> again = holder.TakeAsync(400).AsTask();
        Task<bool> newcomer = Account("newcomer").TakeAsync(600).AsTask();
        other.Give(800);
        Assert.True(await newcomer);
        Assert.False(again.IsCompleted);
    }

    [Fact]
    public async Task A_closed_connection_waits_no_longer_and_lets_the_next_pass()
    {
        RequestAccount first = Account("first");
        RequestAccount closed = Account("closed");
        Assert.True(await first.TakeAsync(500));
        Task<bool> waiting = closed.TakeAsync(900).AsTask();
        Task<bool> behind = Account("behind").TakeAsync(300).AsTask();
        Assert.False(behind.IsCompleted);
        closed.Close();
        Assert.False(await waiting);
        Assert.True(await behind);
    }

    [Fact]
    public async Task Half_sent_frames_are_given_up_while_others_wait_and_only_then()
    {
        RequestAccount stalled = Account("stalled");
        RequestAccount complete = Account("complete");
        Assert.True(await stalled.TakeAsync(600));
        Assert.True(await complete.TakeAsync(300));
        complete.FrameComplete();
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(_evicted);

        Task<bool> waiting = Account("waiting").TakeAsync(500).AsTask();
        _time.Advance(TimeSpan.FromSeconds(1.1));
        Assert.Equal(["stalled"], _evicted);
        stalled.Give(600);
        Assert.True(await waiting);
    }

    [Fact]
    public async Task A_connection_that_just_got_memory_has_a_full_interval_to_send()
    {
        RequestAccount first = Account("first");
        Assert.True(await first.TakeAsync(900));
        first.FrameComplete();
        Task<bool> second = Account("second").TakeAsync(900).AsTask();
        Task<bool> third = Account("third").TakeAsync(900).AsTask();
        _time.Advance(TimeSpan.FromSeconds(0.9));
        first.Give(900);
        Assert.True(await second);

        _time.Advance(TimeSpan.FromSeconds(0.2));
        Assert.Empty(_evicted);
        _time.Advance(TimeSpan.FromSeconds(1.1));
        Assert.Equal(["second"], _evicted);
        Assert.False(third.IsCompleted);
    }

    [Fact]
    public async Task A_request_larger_than_the_budget_is_admitted_alone()
    {
        RequestAccount small = Account("small");
        Assert.True(await small.TakeAsync(10));
        Task<bool> large = Account("large").TakeAsync(3000).AsTask();
        Assert.Equal(10, _memory.Used);
        small.Give(10);
        Assert.True(await large);
    }

    [Fact]
    public async Task Ordinary_requests_overtake_stalled_large_ones()
    {
        Task<bool>[] large = [.. Enumerable.Range(0, 6).Select(i => Account($"large-{i}").TakeAsync(500).AsTask())];
        RequestAccount writer = Account("writer");
        for (int i = 0; i < 100; i++)
        {
            Assert.True(writer.TakeAsync(7).AsTask().IsCompleted && writer.TakeAsync(7).AsTask().IsCompleted);
            Assert.Equal(1014, _memory.Used);
            writer.Give(7);
            writer.Give(7);
        }

        Assert.True(await large[0] && await large[1]);
        Assert.DoesNotContain(large[2..], each => each.IsCompleted);
        Assert.Equal(1000, _memory.Used);
    }

    [Fact]
    public async Task Overtaking_requests_are_limited_and_do_not_delay_a_large_one()
    {
        RequestAccount first = Account("first"), greedy = Account("greedy");
        Assert.True(await first.TakeAsync(1000));
        Task<bool> large = Account("large").TakeAsync(3000).AsTask();
        Assert.True(greedy.TakeAsync(15).AsTask().IsCompleted);
        Assert.False(greedy.TakeAsync(1).AsTask().IsCompleted);
        Assert.Equal(3, Enumerable.Range(0, 9).Count(i => Account($"{i}").TakeAsync(15).AsTask().IsCompleted));

        first.Give(1000);
        Assert.True(await large);
        Assert.Equal(3060, _memory.Used);
    }

    [Fact]
    public async Task A_writer_whose_requests_overlap_does_not_starve_a_large_one()
    {
        RequestAccount writer = Account("writer");
        Assert.True(await writer.TakeAsync(7));
        Task<bool> large = Account("large").TakeAsync(3000).AsTask();
        Assert.True(writer.TakeAsync(7).AsTask().IsCompleted);

        writer.Give(7);

        Assert.Equal(3007, _memory.Used);
        Assert.True(await large);
    }

    [Fact]
    public async Task A_waiting_request_overtakes_once_its_connection_has_released_an_earlier_one()
    {
        RequestAccount writer = Account("writer");
        Assert.True(await Account("stalled").TakeAsync(1000));
        Task<bool> large = Account("large").TakeAsync(500).AsTask();
        Assert.True(writer.TakeAsync(15).AsTask().IsCompleted);
        Task<bool> next = writer.TakeAsync(14).AsTask();
        Assert.False(next.IsCompleted);

        writer.Give(15);

        Assert.Equal(1014, _memory.Used);
        Assert.True(await next);
        Assert.False(large.IsCompleted);
    }

    private RequestAccount Account(string name) => new(_memory, () => _evicted.Add(name));
}
