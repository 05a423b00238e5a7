using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Tests.Handlers;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Controller;

/// <summary>Broker 1 answers; brokers 2 and 3 are its peers, and 2 leads.</summary>
public sealed class LeaderSettlingTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly FakeCluster _cluster = new();
    private readonly HashSet<BrokerId> _sessions = [new(2), new(3)];
    private readonly List<BrokerId> _asked = [];
    private readonly LeaderSettling _settling;
    private readonly TopicImage _topic;
    private Func<BrokerId, Task> _answer = _ => Task.CompletedTask;

    public LeaderSettlingTests()
    {
        _settling = new LeaderSettling(new BrokerId(1), _sessions.Contains, SignOfLifeAsync, _time);
        _topic = _cluster.AddTopic("orders", 2);
        _cluster.Overlay(_topic, 0, leader: 2, epoch: 6);
        _cluster.Overlay(_topic, 1, leader: 2, epoch: 6);
    }

    [Fact]
    public async Task Requests_share_the_next_ping_and_never_one_that_was_sent_before_them()
    {
        TaskCompletionSource[] responses = [new(), new()];
        _answer = _ => responses[_asked.Count - 1].Task;
        Task first = SettleAsync();
        Task[] later = [SettleAsync(), SettleAsync()];
        Assert.Single(_asked);

        responses[0].SetResult();
        await first.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
        Assert.DoesNotContain(later, settled => settled.IsCompleted);

        responses[1].SetResult();
        await Task.WhenAll(later).WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
        Assert.Equal(2, _asked.Count);
    }

    [Fact]
    public async Task A_leader_that_does_not_respond_is_named_after_the_timeout()
    {
        _answer = _ => new TaskCompletionSource().Task;
        Task settled = SettleAsync();
        Assert.False(settled.IsCompleted);
        _time.Advance(LeaderSettling.Answer);
        await settled.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Each_leader_is_pinged_once_although_no_session_was_lost()
    {
        _cluster.Overlay(_topic, 1, leader: 3, epoch: 6);
        await SettleAsync();
        Assert.Equal([new BrokerId(2), new BrokerId(3)], _asked);
    }

    [Fact]
    public async Task An_own_leadership_needs_nobody_else()
    {
        _settling.Lost();
        _cluster.Overlay(_topic, 0, leader: 1, epoch: 7);
        _cluster.Overlay(_topic, 1, leader: 1, epoch: 7);
        await SettleAsync();
        Assert.Empty(_asked);
    }

    [Fact]
    public async Task A_leader_that_is_found_gone_by_the_question_is_replaced_before_the_answer()
    {
        _answer = Lose;
        Task settled = SettleAsync();
        Assert.False(settled.IsCompleted);

        _cluster.Kill(2);
        _settling.Changed();
        Assert.False(settled.IsCompleted);

        _cluster.Overlay(_topic, 0, leader: 3, epoch: 7);
        _settling.Changed();
        Assert.False(settled.IsCompleted);

        _cluster.Overlay(_topic, 1, leader: 1, epoch: 7);
        _settling.Changed();
        await settled.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Without_an_election_the_wait_ends_by_itself()
    {
        _answer = Lose;
        Task settled = SettleAsync();
        _time.Advance(LeaderSettling.Election - TimeSpan.FromMilliseconds(1));
        Assert.False(settled.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        await settled.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_partition_that_lost_its_leader_long_ago_is_not_waited_for()
    {
        _settling.Lost();
        _cluster.Kill(2);
        _time.Advance(LeaderSettling.Recent);
        await SettleAsync();
        Assert.Empty(_asked);
    }

    [Fact]
    public async Task A_client_that_went_away_waits_no_longer()
    {
        _answer = Lose;
        using var closed = new CancellationTokenSource();
        Task settled = _settling.SettleAsync(_cluster, [_topic], closed.Token).AsTask();
        Assert.False(settled.IsCompleted);
        await closed.CancelAsync();
        await settled.WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
    }

    private Task SettleAsync() =>
        _settling.SettleAsync(_cluster, [_topic], TestContext.Current.CancellationToken).AsTask();

    private Task SignOfLifeAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation)
    {
        Assert.Equal(LeaderSettling.Answer, patience);
        _asked.Add(broker);
        return _answer(broker);
    }

    private Task Lose(BrokerId broker)
    {
        _sessions.Remove(broker);
        _settling.Lost();
        return Task.CompletedTask;
    }
}
