using Broker.Server.Controller;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class ConfirmedImageTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ConfirmedImage _image;
    private bool _hasLeader = true;
    private TimeSpan _barrierTime;
    private int _barriers;

    public ConfirmedImageTests() => _image = new(
        (_, _) =>
        {
            _barriers++;
            _time.Advance(_barrierTime);
            return new(_hasLeader);
        },
        _time);

    [Fact]
    public async Task Heartbeats_extend_a_confirmation_without_barriers()
    {
        for (int i = 0; i < 10; i++)
        {
            Assert.True(await RenewAfterAsync(ConfirmedImage.Interval));
            _image.Extend(_time.GetTimestamp());
        }

        Assert.Equal(1, _barriers);
    }

    [Fact]
    public async Task A_heartbeat_after_a_gap_confirms_nothing()
    {
        Assert.True(await RenewAfterAsync(TimeSpan.Zero));
        _time.Advance(ImageLease.Duration);
        _image.Extend(_time.GetTimestamp());

        Assert.False(_image.IsCurrent);
        Assert.True(await RenewAfterAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task A_confirmation_counts_from_the_start_of_its_barrier()
    {
        _barrierTime = ImageLease.Duration;
        Assert.False(await RenewAfterAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task A_failed_barrier_confirms_nothing()
    {
        await RenewAfterAsync(TimeSpan.Zero);
        _hasLeader = false;
        Assert.False(await RenewAfterAsync(ImageLease.Duration));
    }

    private async Task<bool> RenewAfterAsync(TimeSpan pause)
    {
        _time.Advance(pause);
        await _image.RenewAsync(TestContext.Current.CancellationToken);
        return _image.IsCurrent;
    }
}
