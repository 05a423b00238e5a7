using Broker.Chaos.Faults;
using Xunit;

namespace Broker.Chaos.Tests.Faults;

public sealed class NemesisTests
{
    [Theory]
    [InlineData(0, false, 30)]
    [InlineData(10, false, 30)]
    [InlineData(45, false, 135)]
    [InlineData(45, true, 30)]
    public void A_slow_machine_gets_longer_to_restart_a_broker(int bootstrap, bool hasOtherFault, int expected) =>
        Assert.Equal(expected, Nemesis.ReadyTimeout(TimeSpan.FromSeconds(bootstrap), hasOtherFault).TotalSeconds);
}
