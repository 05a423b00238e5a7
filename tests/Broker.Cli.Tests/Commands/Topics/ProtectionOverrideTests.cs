using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Topics;

public sealed class ProtectionOverrideTests(CliFixture cli)
{
    private const string Trim = "topic delete-records shop.orders-0 --before";

    [Fact]
    public async Task One_topic_is_trimmed_under_its_protection_by_a_user_who_could_lift_it()
    {
        var options = new TestClusterOptions { Brokers = 1 };
        options.Settings["authorizer.class.name"] = "StandardAuthorizer";
        options.Settings["allow.everyone.if.no.acl.found"] = "true";
        await using TestCluster cluster = await TestCluster.StartAsync(options, TestContext.Current.CancellationToken);
        (await RunAsync("topic create shop.orders -p 1")).Success();
        (await RunAsync("topic create shop.other -p 1")).Success();
        (await RunAsync("produce shop.orders", "a\nb\nc\nd\n")).Success();
        (await RunAsync("protection add shop. --prefixed")).Success();

        await RefusedAsync($"{Trim} 1", "add --override-protection");
        (await RunAsync($"{Trim} 4 --override-protection --dry-run")).Success();
        Assert.Contains("starts at offset 1", (await RunAsync($"{Trim} 1 --override-protection")).Success());
        await RefusedAsync($"{Trim} 2", "is protected");

        // The user keeps Alter on this topic, but loses it on the cluster and on another topic of the prefix.
        (await RunAsync("acl add --principal User:other --topic shop.other --operation All")).Success();
        (await RunAsync($"{Trim} 2 --override-protection")).Success();
        (await RunAsync("acl add --principal User:other --cluster --operation All")).Success();
        await RefusedAsync($"{Trim} 3 --override-protection", "you need Alter on the cluster");
        await RefusedAsync($"{Trim} 3 --override-protection --dry-run", "you need Alter on the cluster");
        Assert.DoesNotContain("--override-protection", (await RunAsync($"{Trim} 3")).Error);
        Assert.Equal("c\nd\n", (await RunAsync("consume shop.orders --from beginning --until-end")).Success());

        async Task RefusedAsync(string command, string reason)
        {
            CliResult result = await RunAsync(command);
            Assert.Equal(1, result.Code);
            Assert.Contains(reason, result.Output + result.Error);
        }

        Task<CliResult> RunAsync(string command, string input = "") =>
            cli.PipeAsync(input, [.. command.Split(' '), "-b", cluster.BootstrapServers]);
    }
}
