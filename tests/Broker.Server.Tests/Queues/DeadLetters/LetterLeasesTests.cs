using Broker.Model;
using Broker.Server.Queues.DeadLetters;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues.DeadLetters;

public sealed class LetterLeasesTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly LetterLeases _leases;

    public LetterLeasesTests() => _leases = new(_time);

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    public void Only_shared_leases_may_overlap(bool isFirstShared, bool isSecondShared, bool expected)
    {
        Assert.True(Send(1, isFirstShared ? LetterAction.SharedLease : LetterAction.Lease));
        Assert.Equal(expected, Send(2, isSecondShared ? LetterAction.SharedLease : LetterAction.Lease));
    }

    [Fact]
    public void Other_offsets_and_partitions_are_free()
    {
        Assert.True(Send(1, LetterAction.Lease));
        Assert.True(Send(2, LetterAction.Lease, offset: 4));
        Assert.True(Send(3, LetterAction.Lease, offset: 6));
        Assert.True(Send(4, LetterAction.Lease, partition: 1));
    }

    [Fact]
    public void A_request_can_be_repeated_and_only_the_holder_releases()
    {
        Assert.True(Send(1, LetterAction.Lease));
        Assert.True(Send(1, LetterAction.Lease));
        Send(2, LetterAction.Release);
        Assert.False(Send(2, LetterAction.Lease));
        Send(1, LetterAction.Release);
        Assert.True(Send(2, LetterAction.Lease));
    }

    [Fact]
    public void A_lease_expires()
    {
        Assert.True(Send(1, LetterAction.Lease));
        _time.Advance(LetterLeases.Duration / 2);
        Assert.False(Send(2, LetterAction.Lease));
        _time.Advance(LetterLeases.Duration / 2);
        Assert.True(Send(2, LetterAction.Lease));
    }

    private bool Send(int holder, LetterAction action, long offset = 5, int partition = 0) => !_leases.Serve(
        new(new TopicId(Guid.AllBitsSet), partition),
        new(action, [new(offset, offset + 1)], new Guid(holder, 0, 0, new byte[8]))).IsHeld;
}
