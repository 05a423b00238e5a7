using Broker.Client.Tests;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Cli.Tests.Commands.Cluster;

/// <summary>The broker responds as release 1.4.0 does before its upgrade is finalized.</summary>
[Trait("Tier", "Default")]
public sealed class OldClusterTests(CliFixture cli)
{
    [Fact]
    public async Task Its_level_is_shown_and_raised()
    {
        await using ScriptedBroker broker = new() { Levels = (13, 12) };
        broker.On<UpdateFeaturesRequest>(ApiKey.UpdateFeatures, request =>
        {
            broker.Levels = (13, request.FeatureUpdates[0].MaxVersionLevel);
            return new UpdateFeaturesResponse();
        });

        Assert.Contains("at feature level 12", (await RunAsync(broker, "cluster features")).Success());
        Assert.Contains("now at feature level 13", (await RunAsync(broker, "cluster finalize")).Success());
        Assert.Contains("at feature level 13", (await RunAsync(broker, "cluster features")).Success());
    }

    [Theory]
    [InlineData("export")]
    [InlineData("queue list")]
    [InlineData("topic delete orders --dry-run")]
    public async Task It_is_not_taken_for_Apache_Kafka(string command)
    {
        await using ScriptedBroker broker = new() { Levels = (13, 12), Topics = { ["orders"] = 1 } };

        CliResult result = await RunAsync(broker, command);

        Assert.Equal((1, ""), (result.Code, result.Output));
        Assert.Contains("the cluster is at feature level 12, and this release needs 13", result.Error);
    }

    private Task<CliResult> RunAsync(ScriptedBroker broker, string command) =>
        cli.RunAsync([.. command.Split(' '), "-b", $"{broker.Address}"]);
}
