using System.Collections.Immutable;
using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Faults.Sites;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Sweeps;

namespace Broker.Chaos.Commands;

/// <summary>The options of a run on local brokers.</summary>
internal sealed class RunFlags
{
    private readonly Option<string[]> _faults = new("--faults", "-f") { AllowMultipleArgumentsPerToken = true };
    private readonly Option<TimeSpan?> _longestFault;
    private readonly bool _hasProgram;

    private readonly Option<string[]> _throughout = new("--throughout")
    {
        Description = $"Faults active on all brokers for the whole run: {string.Join(", ", FaultCatalogue.Bearable)}",
        AllowMultipleArgumentsPerToken = true,
        CustomParser = FaultNames.ParseBearable,
    };

    private readonly Option<Aim[]> _aims = new("--target", "--aim", "-a")
    {
        AllowMultipleArgumentsPerToken = true,
        CustomParser = AimNames.Parse,
    };

    private readonly Option<int?> _nodes = new("--nodes", "-n") { Description = "The number of brokers [default: 3]" };
    private readonly Option<int?> _replicas = new("--replicas") { Description = "The replication factor [default: 3]" };

    private readonly Option<string> _network = new("--network")
    {
        Description = "namespaces: each broker has its own network namespace; proxy: brokers run on loopback",
    };

    private readonly Option<TimeSpan?> _recovery;

    private readonly Option<bool> _secure = new("--secure") { Description = "Run with TLS, SASL and ACLs" };

    private readonly Option<bool> _tiered = new("--tiered")
    {
        Description = "Tier the topics to a temporary store, and evict their records at once",
    };

    private readonly Option<bool> _overlap = new("--overlap")
    {
        Description = "Inject the faults in random order and often two at once, instead of one after another",
    };

    private readonly Option<bool> _longFaults = new("--long-faults")
    {
        Description = "Each fault outlasts the broker session, the disk deadline, the rebuild delay and --recovery",
    };

    private readonly Option<string[]> _sweep = new("--sweep")
    {
        Description = "Break the links between the brokers in every pattern, or in those whose names start with these, "
            + "such as drop-05 or dial; --dry-run lists them",
        HelpName = "patterns",
        Arity = ArgumentArity.ZeroOrMore,
        AllowMultipleArgumentsPerToken = true,
    };

    public RunFlags(Command command, ScenarioUse use, RunOptions defaults, string time)
    {
        bool hasProgram = _hasProgram = use == ScenarioUse.Exec;
        _faults.CustomParser = result => FaultNames.Parse(result, hasProgram);
        _faults.Description = "The faults to inject, separated by commas, or none "
            + $"[default: {string.Join(',', defaults.Faults)}]\n{FaultNames.Help(hasProgram)}";
        _aims.Description = $"The target of faults: {AimNames.Allowed} "
            + $"[default: {(defaults.Aims is [var aim] ? AimNames.NameOf(aim) : "random")}]";
        _longestFault = Duration.Option(
            $"The maximum fault duration; at least 2s [default: {defaults.LongestFault.TotalSeconds}s]",
            "--longest-fault");
        _recovery = Duration.LimitOption(
            "Every kind of operation must resume within this time while a majority is healthy; off starts no probes "
            + $"[default: 30s{(defaults.Objectives.MaxRecovery is null ? " with long faults or a hung disk" : "")}]",
            "--recovery");
        _network.AcceptOnlyFromAmong([.. Choices.Networks]);
        _nodes.AcceptOnlyFromAmong("3", "5");
        _replicas.AcceptOnlyFromAmong("3", "5");
        Load = new LoadFlags(command, use, defaults, time);
        Option[] options =
        [
            _faults, _aims, _longestFault, _longFaults, .. hasProgram ? [] : (Option[])[_sweep], _throughout, _nodes,
            _replicas, _network, _secure, _tiered, _recovery,
        ];
        foreach (Option option in defaults.IsSequential ? [.. options, _overlap] : options)
            command.Options.Add(option);
    }

    public LoadFlags Load { get; }

    public bool HasReplicas(ParseResult parsed) => parsed.GetValue(_replicas) is not null;

    /// <exception cref="ClusterException">An option or the scenario file is invalid.</exception>
    public RunOptions Read(ParseResult parsed, RunOptions defaults)
    {
        bool sweeps = IsGiven(parsed, _sweep);
        if (sweeps)
            defaults = Sweep.DefaultsFrom(defaults);
        RunOptions options = Load.Read(parsed, defaults);
        Option[] scheduling = [_faults, _aims, _longestFault, _longFaults, _overlap];
        if (sweeps && Array.Find(scheduling, each => IsGiven(parsed, each)) is { } replaced)
            throw new ClusterException($"{replaced.Name} conflicts with --sweep, whose patterns are the faults");
        if (IsGiven(parsed, _longFaults) && IsGiven(parsed, _longestFault))
            throw new ClusterException("--longest-fault conflicts with --long-faults, which derives the duration");
        if (options.Scenario is not null && Array.Find(scheduling, each => IsGiven(parsed, each)) is { } conflict)
            throw new ClusterException($"{conflict.Name} conflicts with --scenario, whose steps set the faults");

        ImmutableArray<string> throughout = [.. parsed.GetValue(_throughout) ?? []];
        IEnumerable<string> faults = options.Scenario?.BuiltInFaults
            ?? (IsGiven(parsed, _faults) ? parsed.GetRequiredValue(_faults) : defaults.Faults.AsEnumerable());
        if (options.Scenario is not null && faults.Intersect(throughout).FirstOrDefault() is { } both)
            throw new ClusterException($"'{both}' is in both --throughout and the scenario's steps; remove one");

        foreach ((string fault, string constant) in FaultCatalogue.Conflicts)
        {
            if (faults.Contains(fault) && throughout.Contains(constant))
                throw new ClusterException($"'{fault}' would replace --throughout {constant}; remove one");
        }

        Needs needs = Requirements.Of(faults.Concat(throughout));
        string network = parsed.GetValue(_network)
            ?? (needs.HasFlag(Needs.Namespaces) ? Requirements.Namespaces
                : needs.HasFlag(Needs.Proxy) ? Requirements.Proxy
                : defaults.Network);

        bool isSustained = parsed.GetValue(_longFaults) || options.UsesLongFaults
            || faults.Any(name => FaultCatalogue.Make(name).IsSustained);
        TimeSpan? recovery = parsed.GetValue(_recovery) ?? options.Objectives.MaxRecovery
            ?? (isSustained ? Objectives.PromisedRecovery : defaults.Objectives.MaxRecovery);
        int nodes = parsed.GetValue(_nodes) ?? defaults.Nodes;
        return Validated(options with
        {
            Faults = [.. faults.Except(throughout)],
            Throughout = throughout,
            Aims = IsGiven(parsed, _aims) ? [.. parsed.GetRequiredValue(_aims)] : defaults.Aims,
            LongestFault = parsed.GetValue(_longestFault) ?? defaults.LongestFault,
            HasLongFaults = parsed.GetValue(_longFaults),
            Sweep = sweeps ? LinkPattern.Select(nodes, parsed.GetValue(_sweep) ?? []) : [],
            IsSequential = defaults.IsSequential && !parsed.GetValue(_overlap),
            Nodes = nodes,
            Replicas = parsed.GetValue(_replicas) ?? defaults.Replicas,
            Network = network,
            IsSecure = parsed.GetValue(_secure),
            IsTiered = parsed.GetValue(_tiered) || needs.HasFlag(Needs.Store),
            Objectives = options.Objectives with { MaxRecovery = recovery > TimeSpan.Zero ? recovery : null },
        });
    }

    private static bool IsGiven(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    private RunOptions Validated(RunOptions options)
    {
        if (options.LongestFault < Schedule.ShortestFault)
            throw new ClusterException($"--longest-fault: must be at least {Schedule.ShortestFault.TotalSeconds}s");
        if (options.Replicas > options.Nodes)
            throw new ClusterException("the replication factor exceeds the number of brokers; add --nodes 5");
        if (!options.Sweep.IsEmpty && options is not { Scenario: null, Time: null, Objectives.MaxRecovery: not null })
            throw new ClusterException("--sweep conflicts with --scenario, --time and --recovery off");
        string? local = options.AllFaults.FirstOrDefault(name => !FaultCatalogue.Make(name).FollowsSites);
        if (options.Sites > 1 && local is not null)
            throw new ClusterException($"'{local}' cannot be combined with a site fault; use a separate run");
        if (options.Faults.Contains(SiteLoss.FaultName) && !_hasProgram
            && !SiteLoss.Workloads.Contains(options.Workload))
        {
            throw new ClusterException(
                $"'{SiteLoss.FaultName}' discards recent state, which workload '{options.Workload}' would report as "
                + $"anomalies; use workload {string.Join(" or ", SiteLoss.Workloads)}, or 'broker chaos exec'");
        }

        options.Scenario?.CheckTargets([.. Enumerable.Range(1, options.Nodes)]);
        return options;
    }
}
