using Broker.Server.Network;
using Broker.Server.Timing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Network;

public sealed class ConnectionClockTests
{
    [Theory]
    [InlineData(true, true, false, true)]
    [InlineData(true, false, true, false)]
    [InlineData(false, false, true, true)]
    [InlineData(false, true, false, false)]
    public void Only_a_connection_that_wastes_the_scarce_resource_is_shed(
        bool isStalledReader, bool isLowOnMemory, bool isAtConnectionLimit, bool expected)
    {
        var time = new FakeTimeProvider();
        using var deadlines = new Deadlines(time);
        TimeSpan timeout = TimeSpan.FromSeconds(2);
        bool isShed = false;
        var clock = new ConnectionClock(
            time, deadlines, TestOptions.With().Connections, () => true, _ => isShed = true);
        if (isStalledReader)
        {
            clock.Received(midFrame: false);
            clock.SendBegins();
        }

        clock.Shed(timeout, isLowOnMemory, isAtConnectionLimit);
        Assert.False(isShed);
        time.Advance(timeout);
        clock.Shed(timeout, isLowOnMemory, isAtConnectionLimit);
        Assert.Equal(expected, isShed);
    }
}
