using System.Text;
using Broker.Chaos.Clusters;
using Broker.Chaos.Deployments;
using Broker.Chaos.Harness;
using Broker.Chaos.Scenarios;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Chaos.Tests.Scenarios;

public sealed class ScenarioFileTests : IDisposable
{
    private const string Step = "steps:\n  - wait: 1s\n";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("\n", "utf-8")]
    [InlineData("\r\n", "utf-8")]
    [InlineData("\r\n", "utf-16")]
    public void A_scenario_is_read_with_any_line_ending_and_byte_order_mark(string newLine, string encoding)
    {
        string text = """
            repeat: 2
            objectives: { max-write-pause: 1.5s, max-duplicated: any }
            faults:
              reboot:
                inject: |
                  echo a
                  echo b
            steps:
              - wait: 500ms
              - { fault: reboot, target: 2, for: 1m }
              - fault: kill
            """;
        File.WriteAllText(_file, text.ReplaceLineEndings(newLine), Encoding.GetEncoding(encoding));

        Scenario scenario = ScenarioFile.Load(_file, ScenarioUse.Exec);

        Assert.Equal(2, scenario.Repeat);
        Assert.Equal(
            new Objectives { MaxWritePause = TimeSpan.FromSeconds(1.5), MaxDuplicated = Objectives.Any },
            scenario.Objectives);
        Assert.Equal([0.5, 60, 5], scenario.Steps.Select(step => step.Duration.TotalSeconds));
        Assert.Equal(["2", "Leader"], scenario.Faults.Select(step => $"{step.Aim}{step.Broker}"));
        Assert.Equal(["echo a\necho b\n"], scenario.Faults.First().Commands!.Inject.Words);
    }

    [Theory]
    [InlineData("", 1, "the file is empty")]
    [InlineData("name: a\n", 1, "steps must be a list")]
    [InlineData(Step + "objective: x\n", 3, "unknown key 'objective'")]
    [InlineData(Step + "  - wait: 5\n", 3, "'5' is not a duration")]
    [InlineData(Step + "  - fault: kil\n", 3, "unknown fault 'kil'")]
    [InlineData(Step + "  - fault: program-kill\n", 3, "unknown fault 'program-kill'")]
    [InlineData(Step + "  - fault: isolate\n    target: all\n", 4, "'all' is not a target of 'isolate'")]
    [InlineData(Step + "    fault: kill\n", 2, "either wait, or fault")]
    [InlineData(Step + "rate: 1\nrate: 2\n", 4, "Duplicate key")]
    [InlineData(Step + "faults:\n  a: {inject: 'true'}\n  a: {inject: 'true'}\n", 5, "Duplicate key")]
    [InlineData(Step + "    wait: 2s\n", 3, "Duplicate key")]
    [InlineData(Step + "name: *absent\n", 3, "has no anchor")]
    [InlineData(Step + "name: &a [*a]\n", 3, "has no anchor")]
    [InlineData(Step + "name: null\n", 3, "has no value")]
    [InlineData(Step + "name: [a\n", 4, "invalid YAML")]
    [InlineData(Step + "\t- wait: 1s\n", 3, "not tabs")]
    [InlineData(Step + "---\nrate: 1\n", 4, "one document")]
    [InlineData(Step + "repeat: 1.5\n", 3, "not a whole number")]
    [InlineData(Step + "objectives:\n  max-lost: 1\n", 4, "must be 0")]
    [InlineData(Step + "objectives:\n  max-write-pause:\n", 4, "has no value")]
    [InlineData(Step + "faults:\n  a:\n    heal: 'true'\n", 5, "needs an inject command")]
    [InlineData(Step + "faults:\n  a:\n    inject: echo $CHAOS_HOST\n", 5, "$CHAOS_HOST is not set")]
    [InlineData(Step + "faults:\n  a:\n    inject: echo \"a\n", 5, "syntax error")]
    [InlineData(Step + "faults:\n  a:\n    inject: [no-such-program]\n", 5, "not an executable")]
    [InlineData(Step + "faults:\n  a:\n    inject: [sh, -c, echo $CHAOS_BROKER_HOST]\n", 5, "part of an argument")]
    public void A_mistake_is_reported_with_its_line(string text, int line, string message)
    {
        File.WriteAllText(_file, text);

        string error = Assert.Throws<ClusterException>(() => ScenarioFile.Load(_file, ScenarioUse.Run)).Message;

        Assert.Contains(error.Split('\n'), each => each.StartsWith($"{_file}:{line}: ", StringComparison.Ordinal)
            && each.Contains(message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("name: !custom a", "a")]
    [InlineData("name: ! a", "a")]
    [InlineData("name: Null", "Null")]
    [InlineData("name: NULL", "NULL")]
    [InlineData("name: “a”", "“a”")]
    [InlineData("name: |\n  a\n  \tb\n", "a\n\tb\n")]
    [InlineData("name: *later\nrate: &later 5", "5")]
    [InlineData("objectives: &a {max-lost: &a 0}\nname: *a", "0")]
    [InlineData("faults: {null: {inject: 'true'}}\nname: a", "a")]
    public void Text_that_a_setup_file_reads_differently_keeps_its_meaning(string text, string name)
    {
        File.WriteAllText(_file, Step + text);

        Assert.Equal(name, ScenarioFile.Load(_file, ScenarioUse.Run).Name);
    }

    [Fact]
    public void An_anchor_may_follow_its_alias_and_contain_another()
    {
        File.WriteAllText(_file, "steps: [*step, &step {wait: *time}, wait: &time 2s]");

        Assert.Equal([2, 2, 2], ScenarioFile.Load(_file, ScenarioUse.Run).Steps.Select(step => step.Duration.Seconds));
    }

    [Fact]
    public void Nesting_and_the_expansion_of_aliases_are_limited()
    {
        IEnumerable<string> doubled = Enumerable.Range(0, 28).Select(n => $"- &a{n + 1} [*a{n}, *a{n}]\n");

        Assert.Contains("nested more than 40 deep", ErrorOf(string.Concat(Enumerable.Repeat("- ", 100_000))));
        Assert.Contains("aliases expand the file", ErrorOf($"- &a0 text\n{string.Concat(doubled)}"));

        string ErrorOf(string text)
        {
            File.WriteAllText(_file, text);
            return Assert.Throws<ClusterException>(() => ScenarioFile.Load(_file, ScenarioUse.Run)).Message;
        }
    }

    [Fact]
    public void Only_local_brokers_have_long_faults()
    {
        File.WriteAllText(_file, "faults:\n  a: {inject: 'true'}\nsteps:\n  - {fault: a, for: long}\n  - fault: a\n");

        Assert.Equal([true, false], ScenarioFile.Load(_file, ScenarioUse.Run).Faults.Select(step => step.IsLong));
        Assert.Equal(
            $"{_file}:4: 'for: long' applies only to run and exec; give a duration",
            Assert.Throws<ClusterException>(() => ScenarioFile.Load(_file, ScenarioUse.Verify)).Message);
    }

    [Theory]
    [InlineData("max-lost: 0", 30.0)]
    [InlineData("max-recovery: 1m", 60.0)]
    [InlineData("max-recovery: off", null)]
    public void Commands_on_a_deployed_cluster_have_a_recovery_limit(string objective, double? seconds)
    {
        File.WriteAllText(_file, $"objectives:\n  {objective}\nfaults:\n  a:\n    inject: 'true'\nsteps: [fault: a]");
        Scenario scenario = ScenarioFile.Load(_file, ScenarioUse.Verify);

        VerifyOptions options = new() { Scenario = scenario, Objectives = scenario.Objectives };

        Assert.Equal(seconds, options.ToFacts(default).Promises.Recovery?.TotalSeconds);
    }

    [Fact]
    public void A_deployed_cluster_has_no_built_in_faults()
    {
        File.WriteAllText(_file, "steps:\n  - fault: kill\n");

        var error = Assert.Throws<ClusterException>(() => ScenarioFile.Load(_file, ScenarioUse.Verify));

        Assert.Equal($"{_file}:2: unknown fault 'kill'; define its commands under faults", error.Message);
    }

    [Theory]
    [InlineData("printf %s \"$CHAOS_BROKER_RACK\"")]
    [InlineData("[printf, '%s', $CHAOS_BROKER_RACK]")]
    [InlineData("[printf, '%s', '${CHAOS_BROKER_RACK}']")]
    public async Task A_value_from_the_cluster_arrives_unchanged(string inject)
    {
        const string rack = "zone  a; echo $(echo b) 'c' $HOME *";
        File.WriteAllText(_file, $"faults:\n  a:\n    inject: {inject}\nsteps:\n  - fault: a\n");
        FaultCommand command = ScenarioFile.Load(_file, ScenarioUse.Verify).Faults.Single().Commands!.Inject;
        var variables = FaultCommand.VariablesFor("a", new BrokerDescription(new(1), new HostAndPort("h", 1), rack));
        File.Delete(_file);

        using LaunchedProcess process = new(command.ToArguments(variables), _file, variables);

        Assert.Equal(0, await process.Exited);
        Assert.Equal(rack, File.ReadAllText(_file));
    }

    [Theory]
    [InlineData("broker-1.example.com", true)]
    [InlineData("2001:db8::1", true)]
    [InlineData("-v", false)]
    [InlineData("a b", false)]
    public void A_host_name_cannot_be_an_option_or_several_words(string host, bool isPlain) =>
        Assert.Equal(isPlain, Shell.IsPlainHost(host));

    [Theory]
    [InlineData("local.yaml", false, "kill isolate")]
    [InlineData("tiered.yaml", false, "store-outage kill wipe")]
    [InlineData("systemd.yaml", true, "crash freeze stop")]
    [InlineData("kubernetes.yaml", true, "delete-pod kill-pod")]
    public void The_samples_are_valid(string name, bool isDeployed, string faults)
    {
        // This machine need not have ssh.
        string sample = File.ReadAllText(Path.Combine(Tree.Root, "cluster-configs", "chaos", name));
        File.WriteAllText(_file, sample.Replace("[ssh,", "[echo,", StringComparison.Ordinal));

        Scenario scenario = ScenarioFile.Load(_file, isDeployed ? ScenarioUse.Verify : ScenarioUse.Run);

        Assert.Equal(faults.Split(' '), scenario.FaultNames);
        Assert.All(scenario.Faults, step => Assert.Equal(isDeployed, step.Commands?.Heal is not null));
    }
}
