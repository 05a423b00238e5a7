using System.Xml.Linq;
using Broker.Chaos.Harness;
using Xunit;

namespace Broker.Chaos.Tests.Commands;

/// <summary><c>broker chaos run</c> and <c>exec</c>.</summary>
public sealed class LocalCommandTests
{
    private const string Exec = "exec --input orders --output invoices --id json:id";

    private static readonly string Sample =
        Path.Combine(Tree.Root, "docs", "samples", "Invoicing", "bin", "Release", "net10.0", "Invoicing");

    [Theory]
    [InlineData("run --rate 0", "--rate 0: use 0.1 to")]
    [InlineData("run --faults program-kill", "unknown fault 'program-kill'")]
    [InlineData("run --faults site-switch,isolate", "'isolate' cannot be combined with a site fault")]
    [InlineData("run --faults site-loss --workload bank", "use workload queue or txn")]
    [InlineData("run --faults loss --network proxy", "'loss' needs --network namespaces")]
    [InlineData("run --set num.partitions=fast", "num.partitions: invalid value 'fast'")]
    [InlineData("run --set data.dir=data", "the run sets ids, addresses, paths and security")]
    [InlineData("run --scenario none.yaml", "none.yaml does not exist")]
    [InlineData("exec --input a -- true", "needs --input and --output")]
    [InlineData("exec --input a --output b --results true -- true", "--output conflicts with --results")]
    [InlineData("exec --input a --expected true --output b -- true", "--expected with --input needs --feed")]
    [InlineData("exec --input a --output b --stop-dependency true -- true", "give both --stop-dependency and")]
    [InlineData("exec --input a --output b --faults dependency-outage -- true", "needs --stop-dependency")]
    [InlineData(
        "exec --input a --output b --stop-dependency true --start-dependency true --faults kill -- true",
        "has no effect unless the faults include dependency-outage")]
    [InlineData("exec --input a --results ( -- true", "syntax error")]
    [InlineData("exec --input a --output b --schema none.avsc -- true", "none.avsc does not exist")]
    [InlineData("exec -- no-such-program", "not an executable")]
    public async Task A_mistake_exits_with_2_before_anything_starts(string arguments, string message)
    {
        using ChaosProcess chaos = new(arguments);

        await chaos.ExpectAsync(2);

        Assert.Contains(message, chaos.Printed, StringComparison.Ordinal);
        Assert.False(Directory.Exists(chaos.PathOf("chaos-reports")));
    }

    [Fact]
    public async Task A_production_config_contributes_its_tuning_but_not_its_addresses_or_data()
    {
        string config = Path.Combine(Tree.Root, "cluster-configs", "three-hosts.json");
        using ChaosProcess chaos = new($"run --dry-run --config {config} --set num.partitions=7");

        await chaos.ExpectAsync(0);

        string[] settings = [.. chaos.Printed.Split('\n').Where(line => line.Split(": ")[0] == "setting")];
        Assert.Contains("setting: num.partitions=7", settings);
        Assert.Contains("setting: default.replication.factor=3", settings);
        Assert.DoesNotMatch("voters|data.dir|listeners|ssl|sasl", string.Concat(settings));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_missed_objective_fails_the_run()
    {
        using ChaosProcess chaos = new("run --rate 50 --junit ci/chaos.xml", """
            objectives: { max-write-pause: 2s }
            steps:
              - wait: 1s
              - { fault: pause, target: majority, for: 6s }
            """);

        await chaos.ExpectAsync(1);

        Assert.Equal(["unavailable"], chaos.Failures.Keys);
        XElement failure = XDocument.Load(chaos.PathOf("ci/chaos.xml")).Descendants("failure").Single();
        Assert.Equal("unavailable", failure.Parent!.Attribute("name")!.Value);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task The_correct_sample_passes()
    {
        using ChaosProcess chaos = new(Exec, null, Sample);

        await chaos.ExpectAsync(0);

        Assert.Equal(
            [
                "crash-before-first-commit", "rejected-write", "rejected-transaction", "crash-after-commit",
                "slow-shutdown", "long-outage", "rebalance", "crash-in-rebalance", "crash-in-transaction",
                "crash-before-response", "lost-ack", "session-expiry", "lost-response", "kill", "isolate",
                "program-kill",
            ],
            chaos.Verdict["failover"]!.AsArray().Select(row => $"{row!["fault"]}"));
    }

    [Fact]
    public async Task An_aimed_crash_finds_output_outside_the_transaction()
    {
        using ChaosProcess chaos = new(
            $"{Exec} --recovery off",
            "steps: [{ fault: rebalance, for: 100ms }, { fault: crash-in-transaction, for: 100ms }]",
            Sample,
            "--bug",
            "output-outside");

        await chaos.ExpectAsync(1);

        Assert.Equal(["record-duplicated"], chaos.Failures.Keys);
        Assert.Contains("rebalance (1), crash-in-transaction (1)", chaos.Printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exec", "true")]
    [InlineData("exec --faults kill --time 8s", "sleep 600")]
    [Trait("Tier", "Full")]
    public async Task A_program_that_never_connects_is_inconclusive(string arguments, string program)
    {
        using ChaosProcess chaos = new(arguments, null, program.Split(' '));

        await chaos.ExpectAsync(2);

        Assert.Contains("sent no request", chaos.Failures["program-untested"], StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_consumer_that_gets_no_record_is_inconclusive()
    {
        using ChaosProcess chaos = new("exec --topic orders --time 20s", null, Sample, "--at-least-once");

        await chaos.ExpectAsync(2);

        Assert.Contains("neither received", chaos.Failures["program-untested"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--input jobs --input-type queue")]
    [InlineData("--input amq.topic --input-type exchange --routing-key job.new --secure")]
    [Trait("Tier", "Full")]
    public async Task A_worker_that_creates_its_queue_gets_its_jobs(string input)
    {
        const string Script = """
            "$0" queue create jobs && "$0" exchange bind amq.topic --queue jobs --key 'job.*' &&
            "$0" queue consume jobs | "$0" produce done
            """;
        using ChaosProcess chaos = new(
            $"exec {input} --output done --allow duplicates", "steps: [fault: kill]", "sh", "-c", Script, Tree.Broker);

        await chaos.ExpectAsync(0);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_requested_fault_that_does_not_apply_is_inconclusive()
    {
        using ChaosProcess chaos = new(Exec, "steps: [{ fault: crash-in-transaction }]", Sample, "--at-least-once");

        await chaos.ExpectAsync(2);

        Assert.Equal(["fault-without-effect"], chaos.Failures.Keys);
        Assert.Contains("did not reach its moment", chaos.Printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("commit-first", "program-kill", "", "record-lost")]
    [InlineData("no-idempotence", "lost-response", "target: all", "record-duplicated")]
    [Trait("Tier", "Full")]
    public async Task A_bug_of_the_sample_is_found_during_its_fault(
        string bug, string fault, string target, string anomaly)
    {
        string scenario = $"repeat: 3\nsteps:\n  - wait: 1s\n  - fault: {fault}\n    for: 2s\n    {target}\n";
        using ChaosProcess chaos = new($"{Exec} --idle-timeout 20s", scenario, Sample, "--bug", bug);

        await chaos.ExpectAsync(1);

        Assert.Contains($"during {fault} at", chaos.Failures[anomaly], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(7, 1)]
    [Trait("Tier", "Full")]
    public async Task Without_topics_the_programs_exit_code_decides(int programCode, int code)
    {
        string script =
            $"\"$0\" topic create mine -b {{bootstrap}} && \"$0\" topic describe mine && exit {programCode}";
        using ChaosProcess chaos = new("exec --faults none --secure", null, "sh", "-c", script, Tree.Broker);

        await chaos.ExpectAsync(code);

        Assert.Equal(code, chaos.Failures.Count(failure => failure.Value.Contains("code 7", StringComparison.Ordinal)));
    }
}
