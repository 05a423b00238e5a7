using Broker.Chaos.Faults;
using Xunit;

namespace Broker.Chaos.Tests.Faults;

public sealed class NemesisTests
{
    [Theory]
    [InlineData(0, 30)]
    [InlineData(10, 30)]
    [InlineData(45, 135)]
    public void A_slow_machine_gets_longer_to_restart_a_broker(int bootstrap, int expected) =>
        Assert.Equal(expected, Nemesis.ReadyTimeout(TimeSpan.FromSeconds(bootstrap)).TotalSeconds);
}
