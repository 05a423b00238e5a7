using System.CommandLine;
using System.Globalization;
using Broker.Chaos.Clusters;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Model;

namespace Broker.Chaos.Commands;

/// <summary>The options that every kind of run has. They override a scenario, which overrides the defaults.</summary>
internal sealed class LoadFlags
{
    /// <summary>Ten clients that each run an operation per millisecond.</summary>
    public const double MaxRate = 10_000;

    private readonly ScenarioUse _use;
    private readonly Option<string> _workload = new("--workload", "-w") { Description = "The client workload" };
    private readonly Option<TimeSpan?> _time;
    private readonly Option<double?> _rate = new("--rate", "-r");
    private readonly Option<TimeSpan?> _writePause = CheckCommand.UnavailabilityOption();

    private readonly Option<string> _scenario = new("--scenario")
    {
        Description = "A YAML file with the steps to run and the objectives to meet",
        HelpName = "file",
    };

    private readonly Option<int?> _seed = new("--seed", "-s")
    {
        Description = "The seed of the fault schedule; random by default",
    };

    private readonly Option<TimeSpan?> _deliveryTimeout =
        Duration.Option("The producers' delivery timeout [default: 10s]", "--delivery-timeout", "--patience");

    private readonly Option<TimeSpan?> _healTimeout =
        Duration.Option("How long replicas may take to get back in sync after a fault [default: 4m]", "--heal-timeout");

    private readonly Option<string> _report = new("--report")
    {
        Description = "The report folder; by default a new one",
        HelpName = "folder",
    };

    /// <param name="time">What --time means for this command, and its default.</param>
    public LoadFlags(Command command, ScenarioUse use, LoadOptions defaults, string time)
    {
        _use = use;
        _time = Duration.Option(time, "--time", "-t");
        _rate.Description = $"The most operations per second, across all clients [default: {defaults.Rate}]";
        _workload.Description += $" [default: {defaults.Workload}]";
        _workload.AcceptOnlyFromAmong([.. ScenarioFile.WorkloadsFor(use)]);
        Option[] options = [_scenario, _time, _seed, _rate, _writePause, _deliveryTimeout, _healTimeout, _report];
        foreach (Option option in use == ScenarioUse.Exec ? options : [_workload, .. options])
            command.Options.Add(option);
    }

    /// <exception cref="ClusterException">An option or the scenario file is invalid.</exception>
    public T Read<T>(ParseResult parsed, T defaults)
        where T : LoadOptions
    {
        Scenario? scenario = parsed.GetValue(_scenario) is { } file ? ScenarioFile.Load(file, _use) : null;
        double rate = parsed.GetValue(_rate) ?? scenario?.Rate ?? defaults.Rate;
        if (rate is not (>= 0.1 and <= MaxRate))
        {
            throw new ClusterException(string.Create(
                CultureInfo.InvariantCulture, $"--rate {rate}: use 0.1 to {MaxRate} operations per second"));
        }

        Objectives objectives = scenario?.Objectives ?? defaults.Objectives;
        return (T)((LoadOptions)defaults with
        {
            Scenario = scenario,
            Workload = parsed.GetValue(_workload) ?? scenario?.Workload ?? defaults.Workload,
            Time = parsed.GetValue(_time) ?? (scenario is null ? defaults.Time : null),
            Seed = parsed.GetValue(_seed) ?? Random.Shared.Next(1, 1_000_000),
            Rate = rate,
            DeliveryTimeout = parsed.GetValue(_deliveryTimeout) ?? defaults.DeliveryTimeout,
            HealTimeout = parsed.GetValue(_healTimeout) ?? defaults.HealTimeout,
            Objectives = objectives with { MaxWritePause = parsed.GetValue(_writePause) ?? objectives.MaxWritePause },
            Report = parsed.GetValue(_report) is "" ? throw new ClusterException("--report needs a folder")
                : parsed.GetValue(_report),
        });
    }

    /// <summary>The command line with the seed filled in, quoted for a shell.</summary>
    public string CommandLine(ParseResult parsed, string program, int seed)
    {
        List<string> words = [.. parsed.Tokens.Select(token => token.Value)];
        if (parsed.GetValue(_seed) is null)
            words.InsertRange(words.IndexOf("--") is >= 0 and var end ? end : words.Count, ["--seed", $"{seed}"]);
        return string.Join(' ', words.Select(Shell.Quote).Prepend(program));
    }
}
