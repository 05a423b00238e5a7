using Xunit;

namespace Broker.Chaos.Tests.Commands;

/// <summary><c>broker chaos run</c> checks the promise of availability.</summary>
[Trait("Tier", "Full")]
public sealed class AvailabilityCommandTests
{
    [Fact]
    public async Task A_sweep_passes_with_and_without_a_majority()
    {
        using ChaosProcess chaos = new("run --sweep drop-05,drop-63,dial-20");

        await chaos.ExpectAsync(0);

        Assert.Matches(@"(?s)drop-05 \(.{7}\) passed;.*passed, without a healthy majority.*dial-20", chaos.Printed);
    }

    [Fact]
    public async Task A_sweep_that_never_requires_progress_is_inconclusive()
    {
        using ChaosProcess chaos = new("run --sweep drop-05 --set min.insync.replicas=3");

        await chaos.ExpectAsync(2);

        Assert.Contains("min.insync.replicas", chaos.Failures["untested-pattern"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_partial_or_slow_link_proves_its_effect()
    {
        using ChaosProcess chaos = new(
            "run --rate 20 --faults broken-link,one-way-link,blocked-dial,blocked-port,slow-connect,distant");

        await chaos.ExpectAsync(0);

        Assert.Contains("partial network partition (4), slow link (2)", chaos.Printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("old-snapshot", "files were rolled back", "older than the cluster has seen it")]
    [InlineData("reattach", "an unflushed write was lost")]
    [InlineData("slow-election", "flushes were delayed")]
    [InlineData("saturated-link", "the rate limit delayed traffic", "far slower than its peers")]
    [InlineData("heavy-loss", "traffic was lost", "far slower than its peers")]
    [InlineData("starved-cpu", "requests waited for the CPU", "far slower than its peers")]
    [InlineData("minority --nodes 5", "peer traffic was blocked")]
    [InlineData("silent-death", "traffic was dropped")]
    [InlineData("zone-loss --nodes 5", "traffic was dropped")]
    [InlineData("quorum-loss --nodes 5", "exited", "Starting without the metadata quorum")]
    [InlineData("isolated-start", "peer traffic was blocked")]
    public async Task The_cluster_survives_a_slow_silent_or_stale_host(string fault, string effect, string? log = null)
    {
        Requires.Namespaces();
        Requires.Programs("gcc", "nft", "tc");
        if (fault == "reattach")
            Requires.LoopDevices();
        using ChaosProcess chaos = new($"run --rate 20 --time 50s --seed 1 --faults {fault}");

        await chaos.ExpectAsync(0);

        Assert.Contains(effect, $"{chaos.Verdict["injections"]}", StringComparison.Ordinal);
        if (log is not null)
        {
            Assert.Contains(
                Directory.GetFiles(chaos.PathOf("."), "broker-*.log", SearchOption.AllDirectories),
                file => File.ReadAllText(file).Contains(log, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Brokers_that_do_not_fail_over_fail_the_run()
    {
        using ChaosProcess chaos = new(
            "run --rate 20 --set raft.election.min.ms=55000 --set raft.election.max.ms=60000",
            "steps: [{fault: pause, for: long}]");

        await chaos.ExpectAsync(1);

        Assert.Contains("a majority was healthy", chaos.Failures["stalled-operation"], StringComparison.Ordinal);
    }
}
