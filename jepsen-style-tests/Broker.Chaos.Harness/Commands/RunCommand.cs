using System.CommandLine;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Harness.Detection;
using Broker.Chaos.Harness.Drills;
using Broker.Chaos.Network;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Client;

namespace Broker.Chaos.Harness.Commands;

/// <summary><c>scripts/chaos --workload W --faults F,F…</c></summary>
internal sealed class RunCommand : RootCommand
{
    private static readonly RunOptions Defaults = new()
    {
        Faults = ["kill"],
        Time = TimeSpan.FromMinutes(1),
        Network = Sandbox.IsThere ? Requirements.Namespaces : Requirements.Proxy,
    };

    private readonly RunFlags _flags;

    private readonly Option<string> _client = new("--client", "-c")
    {
        Description = "The client library",
        DefaultValueFactory = _ => "native",
    };

    private readonly Option<string> _broker = new("--broker")
    {
        Description = "The broker executable",
        DefaultValueFactory = _ => Tree.Broker,
        Hidden = true,
    };

    public RunCommand()
        : base("Inject faults into a cluster of broker processes under load, and check the history.")
    {
        _flags = new RunFlags(this, ScenarioUse.Run, Defaults, "The workload duration [default: 1m]");
        _client.AcceptOnlyFromAmong("native", "native-classic", "librdkafka", "amqp", "rabbitmq");
        Options.Add(_client);
        Options.Add(_broker);
        Subcommands.Add(new FailoverCommand());
        Subcommands.Add(new DetectionCommand());
        Subcommands.Add(new SoakCommand());
        Subcommands.Add(new RulesCommand());
        Subcommands.Add(new CheckCommand());
        Subcommands.Add(new FileDrill());
        Subcommands.Add(new KillAllDrill());
        Subcommands.Add(new DiskFullDrill());
        Subcommands.Add(PowerCutDrill.CreateParent());
        SetAction(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        RunOptions options = _flags.Read(parsed, Defaults);
        options = options with
        {
            Client = parsed.GetRequiredValue(_client),
            Broker = [parsed.GetRequiredValue(_broker)],
            Report = options.Report ?? Tree.NewReportFolder(options.Workload),
            Command = _flags.Load.CommandLine(parsed, "scripts/chaos", options.Seed),
        };
        if (options.Client is "amqp" or "rabbitmq" && options.Workload != "share")
            throw new ClusterException($"--client {options.Client} runs only the workload 'share'");
        await Requirements.CheckAsync(options.AllFaults, options.Network);
        Progress progress = new(Console.Out, !Console.IsOutputRedirected);
        Run run = new(options, connection => CreateLibrary(options, connection), progress)
        {
            OverAmqp = options.Client switch
            {
                "amqp" => (sdk, brokers) => new AmqpLibrary(sdk, brokers),
                "rabbitmq" => (sdk, brokers) => new RabbitLibrary(sdk, brokers),
                _ => null,
            },
        };
        (Report report, string folder) = await run.PlayAsync(token);
        Summary.Write(Console.Out, report);
        Console.WriteLine($"report: {Path.Combine(folder, ReportFolder.PageName)}");
        return report.ExitCode;
    }

    private static IClientLibrary CreateLibrary(RunOptions options, ClientOptions connection) => options.Client switch
    {
        "librdkafka" => new RdkafkaLibrary(connection, options.DeliveryTimeout),
        "native-classic" =>
            new SdkLibrary(connection, options.DeliveryTimeout) { Protocol = RebalanceProtocol.Classic },
        _ => new SdkLibrary(connection, options.DeliveryTimeout),
    };
}
