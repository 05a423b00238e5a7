using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Harness.Soak;
using Broker.Chaos.Tests.Runs;
using Xunit;

namespace Broker.Chaos.Tests.Soak;

[Collection(nameof(ProductionCluster))]
public sealed class SoakRunTests
{
    [Fact]
    [Trait("Tier", "Default")]
    public Task All_features_work_together_under_faults() =>
        SoakAsync(1, "--faults", "kill,isolate", "--time", "30s");

    [Fact]
    [Trait("Tier", "Full")]
    public Task All_features_work_together_after_an_upgrade_under_load() =>
        SoakAsync(1, "--upgrade-from", "1.4.0", "--time", "45s");

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("bind-exchange")]
    [InlineData("publish")]
    [InlineData("replicate")]
    public Task The_operator_may_use_names_outside_its_prefix(string verb)
    {
        int seed = Enumerable.Range(1, 1000)
            .First(each => new StepGenerator(each).Draw().Take(10).Any(step => step.Words[0] == verb));
        return SoakAsync(seed, "--faults", "none", "--time", "30s");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public Task The_operators_user_has_the_permissions_of_every_action()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        StepGenerator draw = new(1);
        Step[] steps = [.. draw.Draw().Take(7), .. OperatorAction.All.SelectMany(each => Step.Parse(each.Draw(draw)))];
        return ProductionCluster.RunAsync(RunAllAsync, token);

        async Task RunAllAsync(ProductionCluster profile)
        {
            SoakOperator soak = new(profile, 1, TimeSpan.Zero);
            await soak.PrepareAsync(token);

            string? violation = await soak.RunOnceAsync(steps, token);

            Assert.True(violation is null, violation);
        }
    }

    private static async Task SoakAsync(int seed, params string[] options)
    {
        using var chaos = new ChaosScript(["soak", "--seed", $"{seed}", .. options]);

        (int code, string printed) = await chaos.EndAsync();

        Assert.True(code == 0, printed);
        Assert.Empty(chaos.Processes);
    }
}
