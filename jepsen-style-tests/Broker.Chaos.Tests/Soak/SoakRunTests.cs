using Broker.Chaos.Harness.Production;
using Broker.Chaos.Tests.Runs;
using Xunit;

namespace Broker.Chaos.Tests.Soak;

[Collection(nameof(ProductionCluster))]
public sealed class SoakRunTests
{
    [Fact]
    [Trait("Tier", "Default")]
    public Task All_features_work_together_under_faults() => SoakAsync("--faults", "kill,isolate", "--time", "30s");

    [Fact]
    [Trait("Tier", "Full")]
    public Task All_features_work_together_after_an_upgrade_under_load() =>
        SoakAsync("--upgrade-from", "0.1.0-level8", "--time", "45s");

    private static async Task SoakAsync(params string[] options)
    {
        using var chaos = new ChaosScript(["soak", "--seed", "1", .. options]);

        (int code, string printed) = await chaos.EndAsync();

        chaos.KeepsReport |= code != 0;
        Assert.True(code == 0, printed);
        Assert.Empty(chaos.Processes);
    }
}
