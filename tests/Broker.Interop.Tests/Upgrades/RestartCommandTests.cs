using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

[Trait("Tier", "Full")]
public sealed class RestartCommandTests
{
    [Fact]
    public async Task It_upgrades_the_last_release_one_broker_at_a_time()
    {
        await using ProcessCluster cluster =
            await ProcessCluster.StartAsync(executable: await UpgradeTests.ExecutableOfAsync("1.4.0"));
        await cluster.RunAsync("topic", "create", "kept", "-p", "1", "-r", "3");
        await ChildProcess.RunAsync("kcat", ["-b", cluster.Bootstrap, "-P", "-t", "kept"], "before\n");

        // The host's command only requests the upgrade, because this test owns the processes.
        string[] restart = ["deploy", "restart", "-b", cluster.Bootstrap];
        string prefix = cluster.DataOf(0);
        Task<string> command = ChildProcess.RunAsync(
            Tree.Executable, [.. restart, "--", "touch", $"{prefix}{{id}}"], "", TimeSpan.FromMinutes(5));
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            await Deadline.UntilAsync($"the turn of broker {broker.Id}", TimeSpan.FromMinutes(2), () =>
                Task.FromResult(command.IsCompleted || File.Exists($"{prefix}{broker.Id}")));
            await broker.StopAsync();
            Assert.False(File.Exists($"{prefix}{broker.Id + 1}"));
            broker.Start();
        }

        Assert.Matches(@"(?s)( instead of 1\.4\.0.*){3}Restarted 3 brokers.*finalize", await command);
        Assert.Equal("before\n", await ChildProcess.RunAsync("kcat", ["-b", cluster.Bootstrap, "-Ceq", "-t", "kept"]));
    }
}
