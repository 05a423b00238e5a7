using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class MoveLimitsTests
{
    [Fact]
    public void The_write_rate_is_added_unless_the_rate_is_set()
    {
        (string key, BrokerOptions unset) = (Settings.CatchUpBytes.Key, TestOptions.With());

        Assert.False(unset.Moves.IsCatchUpLimitHard);
        Assert.True(TestOptions.With($"--{key}=134217728").Moves.IsCatchUpLimitHard);
        Assert.True(DynamicSettings.Find(key)!.Set(unset, "134217728")!.Moves.IsCatchUpLimitHard);
    }
}
