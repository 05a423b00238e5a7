using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Broker.Chaos.Checkers;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Histories;
using Broker.Chaos.Network;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Client;

namespace Broker.Chaos.Harness.Commands;

/// <summary><c>scripts/chaos --workload W --faults F,F…</c></summary>
internal sealed class RunCommand : RootCommand
{
    private readonly Option<string> _workload = new("--workload", "-w")
    {
        Description = "The client workload",
        DefaultValueFactory = _ => "queue",
    };

    private readonly Option<string[]> _faults = new("--faults", "-f")
    {
        Description = $"The faults to inject, separated by commas, or none.\n{FaultNames.Help}",
        AllowMultipleArgumentsPerToken = true,
        CustomParser = FaultNames.Parse,
        DefaultValueFactory = _ => ["kill"],
    };

    private readonly Option<string[]> _throughout = new("--throughout")
    {
        Description = $"Faults active on all brokers for the whole run: {string.Join(", ", FaultCatalogue.Bearable)}",
        AllowMultipleArgumentsPerToken = true,
        CustomParser = FaultNames.ParseBearable,
        DefaultValueFactory = _ => [],
    };

    private readonly Option<Aim[]> _aims = new("--aim", "-a")
    {
        Description = $"The target of faults: {AimNames.Allowed}; random by default",
        AllowMultipleArgumentsPerToken = true,
        CustomParser = AimNames.Parse,
        DefaultValueFactory = _ => [],
    };

    private readonly Option<TimeSpan> _longestFault = new("--longest-fault")
    {
        Description = "The maximum fault duration; at least 2s",
        CustomParser = TimeOfFault,
        DefaultValueFactory = _ => Schedule.UsualLongestFault,
    };

    private readonly Option<TimeSpan> _time = new("--time", "-t")
    {
        Description = $"The workload duration: {Duration.Allowed}",
        CustomParser = Time,
        DefaultValueFactory = _ => TimeSpan.FromMinutes(1),
    };

    private readonly Option<int> _nodes = new("--nodes", "-n")
    {
        Description = "The number of brokers: 3 or 5",
        DefaultValueFactory = _ => 3,
    };

    private readonly Option<int> _replicas = new("--replicas")
    {
        Description = "The replication factor: 3 or 5",
        DefaultValueFactory = _ => NodeCluster.DefaultReplicas,
    };

    private readonly Option<int> _seed = new("--seed", "-s")
    {
        Description = "The seed of the fault schedule; random by default",
        DefaultValueFactory = _ => Random.Shared.Next(1, 1_000_000),
    };

    private readonly Option<double> _rate = new("--rate", "-r")
    {
        Description = "Operations per second, across all clients",
        DefaultValueFactory = _ => 200,
    };

    private readonly Option<string> _client = new("--client", "-c")
    {
        Description = "The client library",
        DefaultValueFactory = _ => "native",
    };

    private readonly Option<TimeSpan> _patience = new("--patience")
    {
        Description = "The producer's delivery timeout; 10s by default",
        CustomParser = Time,
        DefaultValueFactory = _ => TimeSpan.FromSeconds(10),
    };

    private readonly Option<TimeSpan> _healTimeout = new("--heal-timeout")
    {
        Description = "How long replicas may take to get back in sync after a fault",
        CustomParser = Time,
        DefaultValueFactory = _ => NodeCluster.DefaultHealTimeout,
    };

    private readonly Option<string> _network = new("--network")
    {
        Description =
            "namespaces: each broker has its own network namespace; proxy: brokers run on loopback and connect through "
            + "the harness",
        DefaultValueFactory = _ => Sandbox.IsThere ? "namespaces" : "proxy",
    };

    private readonly Option<string> _report = new("--report")
    {
        Description = "The report folder; by default a new one in .build/chaos",
    };

    private readonly Option<string> _broker = new("--broker")
    {
        Description = "The broker executable",
        DefaultValueFactory = _ => Tree.Broker,
        Hidden = true,
    };

    private readonly Option<TimeSpan?> _unavailability = CheckCommand.UnavailabilityOption();

    private readonly Option<TimeSpan?> _recovery = new("--recovery")
    {
        Description = "Probe every kind of operation, which must resume within this time; 30s with a hung disk",
        CustomParser = result => Time(result),
    };

    private readonly Option<bool> _secure = new("--secure") { Description = "Run with TLS, SASL and ACLs" };

    public RunCommand()
        : base("Inject faults into a cluster of broker processes under load, and check the history.")
    {
        _workload.AcceptOnlyFromAmong([.. Choices.Workloads]);
        _client.AcceptOnlyFromAmong("native", "native-classic", "librdkafka");
        _network.AcceptOnlyFromAmong([.. Choices.Networks]);
        _nodes.AcceptOnlyFromAmong("3", "5");
        _replicas.AcceptOnlyFromAmong("3", "5");
        Option[] options =
        [
            _workload, _faults, _throughout, _aims, _longestFault, _time, _nodes, _replicas, _seed, _rate, _client,
            _patience, _healTimeout, _network, _secure, _unavailability, _recovery, _report, _broker,
        ];
        Array.ForEach(options, Options.Add);
        Validators.Add(result =>
        {
            if (result.GetValue(_replicas) > result.GetValue(_nodes))
            {
                result.AddError("the replication factor exceeds the number of brokers; add --nodes 5");
            }
        });

        Subcommands.Add(new FailoverCommand());
        Subcommands.Add(new CheckCommand());
        SetAction(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        RunOptions options = new()
        {
            Workload = parsed.GetRequiredValue(_workload),
            Faults = [.. parsed.GetRequiredValue(_faults).Except(parsed.GetRequiredValue(_throughout))],
            Throughout = [.. parsed.GetRequiredValue(_throughout)],
            Aims = [.. parsed.GetRequiredValue(_aims)],
            LongestFault = parsed.GetRequiredValue(_longestFault),
            Time = parsed.GetRequiredValue(_time),
            Nodes = parsed.GetRequiredValue(_nodes),
            Replicas = parsed.GetRequiredValue(_replicas),
            Seed = parsed.GetRequiredValue(_seed),
            Rate = parsed.GetRequiredValue(_rate),
            Client = parsed.GetRequiredValue(_client),
            Patience = parsed.GetRequiredValue(_patience),
            HealTimeout = parsed.GetRequiredValue(_healTimeout),
            Network = parsed.GetRequiredValue(_network),
            IsSecure = parsed.GetValue(_secure),
            Broker = [parsed.GetRequiredValue(_broker)],
            Recovery = parsed.GetValue(_recovery)
                ?? (parsed.GetRequiredValue(_faults).Any(name => FaultCatalogue.Make(name).IsSustained)
                    ? TimeSpan.FromSeconds(30)
                    : null),
            Report = parsed.GetValue(_report) ?? NewFolder(parsed.GetRequiredValue(_workload)),
        };
        Directory.CreateDirectory(options.Report);
        DateTimeOffset started = DateTimeOffset.Now;
        History history = await new Run(options, connection => CreateLibrary(options, connection))
            .PlayAsync(token);
        Promises promises = new(parsed.GetValue(_unavailability)) { Recovery = options.Recovery };
        RunFacts facts = options.ToFacts(started) with { Promises = promises };
        Report report = Report.Of(facts, history);
        ReportFolder.Write(options.Report, report);
        Summary.Write(Console.Out, report);
        Console.WriteLine($"report: {Path.Combine(options.Report, ReportFolder.PageName)}");
        if (report.Verdict.IsValid)
        {
            BrokerFolder.KeepLogs(options.BrokerFolder);
        }

        return report.Verdict.IsValid ? 0 : 1;
    }

    private static IClientLibrary CreateLibrary(RunOptions options, ClientOptions connection) => options.Client switch
    {
        "librdkafka" => new RdkafkaLibrary(connection, options.Patience),
        "native-classic" => new SdkLibrary(connection, options.Patience) { Protocol = RebalanceProtocol.Classic },
        _ => new SdkLibrary(connection, options.Patience),
    };

    private static string NewFolder(string workload) => Path.Combine(
        Tree.Root,
        ".build",
        "chaos",
        string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:yyyyMMdd-HHmmss}-{workload}"));

    private static TimeSpan TimeOfFault(ArgumentResult result)
    {
        TimeSpan time = Time(result);
        if (time > TimeSpan.Zero && time < Schedule.ShortestFault)
        {
            result.AddError($"--longest-fault: must be at least {Schedule.ShortestFault.TotalSeconds}s");
        }

        return time;
    }

    private static TimeSpan Time(ArgumentResult result)
    {
        string text = result.Tokens.Single().Value;
        if (!Duration.TryParse(text, out TimeSpan time))
        {
            result.AddError($"'{text}' is not a duration; use {Duration.Allowed}");
        }

        return time;
    }
}
