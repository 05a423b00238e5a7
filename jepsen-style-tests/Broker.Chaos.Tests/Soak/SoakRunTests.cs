using Broker.Chaos.Tests.Runs;
using Xunit;

namespace Broker.Chaos.Tests.Soak;

public sealed class SoakRunTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task All_features_work_together_after_an_upgrade_under_load()
    {
        using var chaos = new ChaosScript("soak", "--upgrade-from", "0.1.0-level8", "--time", "45s", "--seed", "1");

        (int code, string printed) = await chaos.EndAsync();

        Assert.True(code == 0, printed);
        Assert.Empty(chaos.Processes);
    }
}
