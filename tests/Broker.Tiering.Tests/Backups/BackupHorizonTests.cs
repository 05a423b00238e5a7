using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Broker.Tiering.Uploads;

namespace Broker.Tiering.Tests.Backups;

public sealed class BackupHorizonTests
{
    private readonly MemoryBucket _bucket = new(TimeProvider.System);
    private readonly JumpingTime _time = new();
    private readonly BackupHorizon _horizon;
    private readonly GracePeriod _grace;

    public BackupHorizonTests()
    {
        _horizon = new BackupHorizon(new BackupArchive(new MemoryStore(_bucket)));
        _grace = new GracePeriod(TimeSpan.Zero, _time) { BackupHorizon = _horizon };
    }

    [Theory]
    [InlineData(0)]
    [InlineData(365)]
    [InlineData(-365)]
    public async Task Garbage_outlasts_the_retained_points_and_the_one_in_flight_whatever_the_clock_does(int days)
    {
        Func<bool> isDue = _grace.Begin();
        Assert.False(await PollAsync(isDue, 5, 6, 7));

        _time.Now += TimeSpan.FromDays(days);
        Assert.False(await PollAsync(isDue, 7, 8, 9));
        Assert.False(await PollAsync(isDue, 8, 9, 10));
        Assert.True(await PollAsync(isDue, 9, 10, 11));
    }

    [Fact]
    public async Task A_listing_from_before_the_garbage_does_not_count()
    {
        await PollAsync(_grace.Begin(), 5);

        Func<bool> isDue = _grace.Begin();
        Assert.False(await PollAsync(isDue, 20));
        Assert.False(await PollAsync(isDue, 21));
        Assert.True(await PollAsync(isDue, 22));
    }

    [Fact]
    public async Task An_empty_listing_does_not_count_but_numbers_that_start_over_do()
    {
        Func<bool> isDue = _grace.Begin();
        Assert.False(await PollAsync(isDue));
        Assert.False(await PollAsync(isDue, 500));
        Assert.False(await PollAsync(isDue, 1));
        Assert.True(await PollAsync(isDue, 3));
    }

    private async Task<bool> PollAsync(Func<bool> isDue, params long[] points)
    {
        foreach (string key in _bucket.Keys)
            _bucket.Remove(key);
        foreach (long point in points)
            _bucket.Set(BackupArchive.KeyOf(point), [1]);

        Assert.False(isDue());
        await _horizon.RefreshAsync(TestContext.Current.CancellationToken);
        return isDue();
    }

    private sealed class JumpingTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(50);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
