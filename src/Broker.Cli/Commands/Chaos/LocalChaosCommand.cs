using System.CommandLine;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Network;
using Broker.Chaos.Programs;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Protocol.Input;
using Broker.Server.Configuration;

namespace Broker.Cli.Commands.Chaos;

/// <summary>A chaos run on brokers that this executable starts as child processes.</summary>
internal abstract class LocalChaosCommand : Command
{
    private readonly RunFlags _flags;
    private readonly ChaosOutput _output;

    private readonly Option<FileInfo> _config = new("--config")
    {
        Description = "Your brokers' JSON file or server.properties; ids, addresses, paths and security are ignored",
        HelpName = "file",
    };

    private readonly Option<string[]> _set = new("--set")
    {
        Description = "A broker setting, KEY=VALUE; may be repeated",
    };

    private readonly Option<string> _broker = new("--broker-executable")
    {
        Description = "The executable to run as the brokers, such as another release [default: this one]",
        HelpName = "file",
    };

    protected LocalChaosCommand(string name, string description, ScenarioUse use, RunOptions defaults, string time)
        : base(name, description)
    {
        _flags = new RunFlags(this, use, defaults, time);
        Options.Add(_config);
        Options.Add(_set);
        Options.Add(_broker);
        _output = new ChaosOutput(this);
        SetAction((parsed, _) => RunAsync(parsed));
    }

    /// <summary>One fault at a time, at a partition leader, with nothing that needs privileges.</summary>
    protected static RunOptions Gentle { get; } = new()
    {
        Aims = [Aim.Leader],
        LongestFault = TimeSpan.FromSeconds(4),
        IsSequential = true,
        Objectives = new() { MaxRecovery = Objectives.PromisedRecovery },
    };

    /// <summary>The command that starts this program, whether it is native, a .NET tool or run by dotnet.</summary>
    private static string[] Self => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
        : [Environment.ProcessPath!];

    /// <param name="read">Applies the shared options to the given defaults.</param>
    protected abstract (RunOptions Options, ProgramOptions? Program) Read(
        ParseResult parsed, Func<RunOptions, RunOptions> read);

    private async Task<int> RunAsync(ParseResult parsed)
    {
        (RunOptions options, ProgramOptions? program) = Read(parsed, defaults => _flags.Read(parsed, defaults));
        Dictionary<string, string> settings = ReadSettings(parsed, options.Nodes);
        if (program is not null && options.IsSecure)
            settings["http.ssl.enable"] = "true";
        options = options with
        {
            Broker = ReadBroker(parsed),
            Settings = settings,
            Command = _flags.Load.CommandLine(parsed, "broker", options.Seed),
        };
        await Requirements.CheckAsync(options.AllFaults, options.Network);
        if (!_output.Prepare(parsed, options))
            return 0;

        using Interruption interruption = new();
        if (!Sandbox.IsThere
            && (options.Network == Requirements.Namespaces || Requirements.Of(options.AllFaults).HasFlag(Needs.Root)))
        {
            return await Sandbox.RunAsync([.. Self, .. Environment.GetCommandLineArgs()[1..]], interruption.Stop);
        }

        Progress progress = ChaosOutput.NewProgress();
        using CancellationTokenRegistration notice = interruption.Stop.Register(() => progress.Say("stopping"));
        Run run = new(
            options,
            connection => new SdkLibrary(connection, options.DeliveryTimeout) { Format = program?.Pipeline?.Ids },
            progress,
            program is null ? null : new ProgramTest(program, options.Objectives, progress));
        (Report report, string folder) = await run.PlayAsync(interruption.Stop);
        return _output.Print(parsed, report, folder);
    }

    private string[] ReadBroker(ParseResult parsed) => parsed.GetValue(_broker) switch
    {
        null => Self,
        var file when Tool.Exists(file) => [file.Contains('/') ? Path.GetFullPath(file) : file],
        var file => throw new UsageException(
            $"{_broker.Name} {file}: not an executable file or a program on the PATH"),
    };

    private Dictionary<string, string> ReadSettings(ParseResult parsed, int nodes)
    {
        string[] overrides = parsed.GetValue(_set) ?? [];
        if (CommonOptions.Pairs(overrides, _set.Name).Keys.FirstOrDefault(BrokerSettings.IsDeploymentKey) is { } key)
            throw new UsageException($"--set {key}: the run sets ids, addresses, paths and security; see --secure");

        FileInfo? file = parsed.GetValue(_config);
        Dictionary<string, string> settings = new(SettingsFile.Read(
            file?.Name ?? "",
            file is null ? "{}" : SmallFile.ReadText(file.FullName),
            [.. overrides.Select(setting => "--" + setting)],
            BrokerSettings.IsDeploymentKey,
            out IReadOnlyList<string> ignored));
        if (ignored.Count > 0 && !Sandbox.IsThere)
            Console.Error.WriteLine($"These settings do not apply to the local brokers: {string.Join(", ", ignored)}");
        if (_flags.HasReplicas(parsed))
            settings.Remove("default.replication.factor");
        foreach ((string name, string value) in settings)
        {
            if (name.EndsWith(".replication.factor", StringComparison.Ordinal) && int.TryParse(value, out int replicas)
                && replicas > nodes)
            {
                throw new UsageException($"{name}={value} exceeds the {nodes} brokers; add --nodes 5, or --set it");
            }
        }

        return settings;
    }
}
