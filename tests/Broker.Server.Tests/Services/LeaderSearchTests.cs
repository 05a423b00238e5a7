using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Services;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Services;

public sealed class LeaderSearchTests
{
    private static readonly LeaderView[] Replicas = [new(new(2), Term.Zero), new(new(3), Term.Zero)];

    private readonly FakeTimeProvider _time = new();
    private readonly LeaderSearch _search = new();

    [Fact]
    public void A_client_that_keeps_retrying_gets_this_brokers_view_and_then_each_replica() =>
        Assert.Equal([-1, -1, -1, 2, 2, 2, 3, 3, 3, -1], Retries(10, everySeconds: 1));

    [Fact]
    public void A_client_that_polls_is_never_sent_elsewhere() =>
        Assert.Equal([-1, -1, -1, -1], Retries(4, everySeconds: 5));

    [Fact]
    public void A_long_poll_is_no_pause_and_records_end_the_search()
    {
        TimeSpan maxWait = TimeSpan.FromSeconds(30);
        Assert.Equal(0, _search.Continue(_time, maxWait));
        _time.Advance(maxWait);
        Assert.Equal(10, _search.Continue(_time, maxWait));

        _search.End();
        Assert.Equal(0, _search.Continue(_time, maxWait));
    }

    private int[] Retries(int count, int everySeconds) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
        {
            _time.Advance(TimeSpan.FromSeconds(everySeconds));
            return _search.Next(Replicas, _time)?.Leader.Value ?? -1;
        }),
    ];
}
