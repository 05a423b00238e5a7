using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Harness;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Xunit;

namespace Broker.Chaos.Tests.Commands;

public sealed class RunFlagsTests
{
    private static readonly RunOptions Defaults = new()
    {
        Faults = ["kill"],
        IsSequential = true,
        Objectives = new() { MaxRecovery = Objectives.PromisedRecovery },
    };

    [Theory]
    [InlineData("--sweep --faults kill", "--faults conflicts with --sweep")]
    [InlineData("--sweep --long-faults", "--long-faults conflicts with --sweep")]
    [InlineData("--sweep --overlap", "--overlap conflicts with --sweep")]
    [InlineData("--sweep --time 1m", "--sweep conflicts with")]
    [InlineData("--sweep --recovery off", "--sweep conflicts with")]
    [InlineData("--sweep --scenario SAMPLE", "--sweep conflicts with")]
    [InlineData("--sweep drop-64", "3 brokers have no pattern 'drop-64'")]
    [InlineData("--sweep drop-01,", "3 brokers have no pattern ''")]
    [InlineData("--sweep drop --nodes 5", "5 brokers have no pattern 'drop'")]
    [InlineData("--long-faults --longest-fault 5s", "--longest-fault conflicts with --long-faults")]
    [InlineData("--long-faults --scenario SAMPLE", "--long-faults conflicts with --scenario")]
    public void Conflicting_options_are_refused(string arguments, string message) => Assert.Contains(
        message, Assert.Throws<ClusterException>(() => Read(arguments)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("", 30.0)]
    [InlineData("--scenario SAMPLE", 30.0)]
    [InlineData("--sweep --recovery 1m", 60.0)]
    [InlineData("--faults hung-disk --recovery off", null)]
    public void Recovery_is_checked_unless_it_is_turned_off(string arguments, double? seconds) =>
        Assert.Equal(seconds, Read(arguments).ToFacts(default).Promises.Recovery?.TotalSeconds);

    [Theory]
    [InlineData("retention.ms", 51)]
    [InlineData(ClusterTimers.RebuildDelay, 106)]
    [InlineData(ClusterTimers.Session, 101)]
    [InlineData(ClusterTimers.PeerConnect, 96)]
    public void A_long_fault_outlasts_the_configured_timers(string key, double seconds)
    {
        Dictionary<string, string> settings = new() { [key] = "60000" };

        Assert.False(BrokerSettings.IsDeploymentKey(key));
        Assert.Equal(seconds, (Read("--long-faults") with { Settings = settings }).LongFault.TotalSeconds);
    }

    // SettingsTests compares this page with the brokers' definitions.
    [Fact]
    public void The_default_timers_are_those_of_the_brokers()
    {
        string page = File.ReadAllText(Path.Combine(Tree.Root, "docs", "reference", "settings.md"));

        foreach ((string key, long value) in ClusterTimers.Defaults)
            Assert.Contains($"| `{key}` | `{value}` |", page, StringComparison.Ordinal);
    }

    private static RunOptions Read(string arguments)
    {
        string sample = Path.Combine(Tree.Root, "cluster-configs", "chaos", "local.yaml");
        Command command = new("run");
        RunFlags flags = new(command, ScenarioUse.Run, Defaults, "");
        ParseResult parsed = command.Parse(arguments.Replace("SAMPLE", $"\"{sample}\"", StringComparison.Ordinal));
        Assert.Empty(parsed.Errors);
        return flags.Read(parsed, Defaults);
    }
}
