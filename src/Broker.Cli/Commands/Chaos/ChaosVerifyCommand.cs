using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Chaos.Canary;
using Broker.Chaos.Commands;
using Broker.Chaos.Deployments;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Chaos;

/// <summary><c>broker chaos verify</c></summary>
internal sealed class ChaosVerifyCommand : ClientCommand
{
    private const string DefaultListen = "127.0.0.1:9464";

    private static readonly VerifyOptions Defaults = new() { Rate = 100, Time = TimeSpan.FromMinutes(1) };
    private static readonly VerifyOptions CanaryDefaults = new() { Workload = "canary", Rate = 10 };

    private readonly LoadFlags _flags;
    private readonly ChaosOutput _output;

    private readonly Option<string> _prefix = new("--prefix")
    {
        Description = "The start of the run's topic, group and transactional ids; a random part follows",
        DefaultValueFactory = _ => Defaults.Prefix,
    };

    private readonly Option<short?> _replicas = new("--replicas")
    {
        Description = "The replication factor of the run's topics [default: the cluster's]",
    };

    private readonly Option<string[]> _configs = new("--topic-config")
    {
        Description = "A config of the run's topics, NAME=VALUE; may be repeated",
    };

    private readonly Option<bool> _requireFailover = new("--require-failover")
    {
        Description = "Make the run inconclusive, with exit code 2, unless one of its partitions had a failover",
    };

    private readonly Option<bool> _canary = new("--canary")
    {
        Description = "Write and read 10 records per second until stopped, and export metrics to Prometheus",
    };

    private readonly Option<string> _listen = new("--listen")
    {
        Description = $"The canary's address for /metrics; 0.0.0.0:PORT for all interfaces [default: {DefaultListen}]",
    };

    private readonly Option<int?> _partitions = new("--partitions")
    {
        Description = "The canary's partitions [default: one per broker]",
    };

    public ChaosVerifyCommand()
        : base("verify", "Run a checked workload on a deployed cluster while you or a scenario inject faults")
    {
        _flags = new LoadFlags(this, ScenarioUse.Verify, Defaults, "How long to run [default: 1m, or the scenario]");
        Option[] options = [_prefix, _replicas, _configs, _requireFailover, _canary, _listen, _partitions];
        Options.AddAll(options);
        _output = new ChaosOutput(this);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        bool isCanary = parsed.GetValue(_canary);
        VerifyOptions options = Read(parsed, isCanary);
        ClientOptions connection = ConnectionOf(parsed);
        Verification? verification = isCanary ? null : new(options, connection, ChaosOutput.NewProgress());
        if (!_output.Prepare(parsed, options))
            return;

        using Interruption interruption = new();
        if (verification is null)
        {
            ExitCode = await RunCanaryAsync(parsed, options, connection, interruption);
            return;
        }

        (Report report, string folder) = await verification.RunAsync(interruption.Stop, interruption.Abort);
        int code = _output.Print(parsed, report, folder);

        // An interrupted run has not had the time to inject its faults. Errors that it did have still count.
        bool isOnlyUntested = report.Verdict.Failures.All(finding => FaultChecks.Names.Contains(finding.Name));
        ExitCode = isOnlyUntested && interruption.Stop.IsCancellationRequested ? Interruption.ExitCode : code;
    }

    private VerifyOptions Read(ParseResult parsed, bool isCanary)
    {
        string[] unused = isCanary
            ? ["--scenario", "--workload", "--report", "--junit", "--heal-timeout", "--seed", _requireFailover.Name]
            : [_listen.Name, _partitions.Name];
        IEnumerable<Option> given = Options.Where(each => parsed.GetResult(each) is { Implicit: false });
        if (given.FirstOrDefault(each => unused.Contains(each.Name)) is { } bad)
            throw new UsageException($"{bad.Name} {(isCanary ? "does not apply to" : "needs")} --canary");

        string prefix = parsed.GetRequiredValue(_prefix);
        if (prefix.Length > 200 || !prefix.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
            throw new UsageException($"--prefix {prefix}: use at most 200 letters, digits, dots, - and _");

        VerifyOptions options = _flags.Read(parsed, isCanary ? CanaryDefaults : Defaults);
        return options with
        {
            Prefix = prefix,
            RequiresFailover = parsed.GetValue(_requireFailover),
            Command = _flags.CommandLine(parsed, "broker", options.Seed),
            Topics = new TopicSettings
            {
                Partitions = parsed.GetAtLeast(_partitions, 1),
                ReplicationFactor = parsed.GetAtLeast(_replicas, (short)1),
                Configs = CommonOptions.Pairs(parsed.GetValue(_configs) ?? [], _configs.Name),
            },
        };
    }

    private async Task<int> RunCanaryAsync(
        ParseResult parsed, VerifyOptions options, ClientOptions connection, Interruption interruption)
    {
        Progress progress = new(Console.Error, !Console.IsErrorRedirected) { LogInterval = TimeSpan.FromMinutes(1) };
        await using CanaryEndpoint endpoint =
            await CanaryEndpoint.StartAsync(parsed.GetValue(_listen) ?? DefaultListen, interruption.Stop);
        progress.Say($"metrics: {endpoint.Url}");
        CanaryResult result =
            await new CanaryRun(options, connection, progress).RunAsync(interruption.Stop, interruption.Abort);
        (CanaryCounts counts, string? failure) = (result.Counts, result.Reason);
        JsonObject json = new()
        {
            ["valid"] = failure is null,
            ["verdict"] = Text.Of(result.Outcome),
            ["failure"] = failure,
            ["acknowledged"] = counts.Acknowledged,
            ["failed"] = counts.Failed,
            ["verified"] = counts.Verified,
            ["lost"] = counts.Lost,
            ["duplicated"] = counts.Duplicated,
            ["unverified"] = result.Unread,
            ["longestWritePauseMs"] = counts.LongestPause.TotalMilliseconds,
        };
        string verdict = failure is null ? "No anomaly" : $"{result.Outcome}, {failure}";
        parsed.PrintResult(json, $"{verdict}: {CanaryRun.Describe(counts)}");
        return (int)result.Outcome;
    }
}
