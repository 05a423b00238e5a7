using System.Globalization;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Deployments;
using Broker.Chaos.Faults;
using Broker.Chaos.Runs;
using Node = Broker.Yaml.Node;

namespace Broker.Chaos.Scenarios;

/// <summary>Reads and validates a scenario file.</summary>
internal sealed partial class ScenarioFile
{
    private const string NoTarget = "none";
    private const string Long = "long";
    private const int MaxCount = 1_000_000;

    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);

    private static readonly string[] ObjectiveKeys =
        ["max-lost", "max-duplicated", "max-reordered", "max-write-pause", "max-recovery", "max-delay", "max-crashes"];

    private readonly YamlReader _yaml;
    private readonly ScenarioUse _use;

    /// <summary>An invalid definition is null, so that the steps that use it report no second mistake.</summary>
    private readonly Dictionary<string, FaultDefinition?> _defined = [];

    private ScenarioFile(string path, ScenarioUse use) => (_yaml, _use) = (new YamlReader(path), use);

    /// <exception cref="ClusterException">Lists each mistake with its line.</exception>
    public static Scenario Load(string path, ScenarioUse use) => new ScenarioFile(path, use).Read();

    public static IEnumerable<string> WorkloadsFor(ScenarioUse use) =>
        use == ScenarioUse.Verify ? Verification.Workloads : Choices.Workloads;

    private Scenario Read()
    {
        Node root = _yaml.Load();
        var entries = _yaml.Map(
            root, "a scenario", "name", "workload", "rate", "repeat", "objectives", "faults", "steps");
        foreach ((string name, Node fault) in _yaml.Map(entries.GetValueOrDefault("faults"), "faults"))
            _defined[name] = ReadDefinition(name, fault);

        Node? steps = entries.GetValueOrDefault("steps");
        if (steps is not { Items.Count: > 0 } && root.Members is not null)
            _yaml.Error(steps ?? root, "steps must be a list of entries such as '- wait: 5s' or '- fault: kill'");
        Scenario scenario = new(
            _yaml.Text(entries.GetValueOrDefault("name"), "name"),
            ReadWorkload(entries.GetValueOrDefault("workload")),
            _yaml.Number(entries.GetValueOrDefault("rate"), "rate", 0.1, LoadFlags.MaxRate, isWhole: false),
            (int)(_yaml.Number(entries.GetValueOrDefault("repeat"), "repeat", 1, MaxCount) ?? 1),
            ReadObjectives(entries.GetValueOrDefault("objectives")),
            [.. steps?.Items?.Select(ReadStep).OfType<ScenarioStep>() ?? []]);
        _yaml.ThrowIfInvalid();
        return scenario;
    }

    private string? ReadWorkload(Node? node)
    {
        string? workload = _yaml.Text(node, "workload");
        if (workload is not null && _use == ScenarioUse.Exec)
            _yaml.Error(node!, "with exec, the program is the workload; remove this line");
        else if (workload is not null && !WorkloadsFor(_use).Contains(workload))
            _yaml.Error(node!, $"unknown workload '{workload}'; use one of {string.Join(", ", WorkloadsFor(_use))}");
        return workload;
    }

    private Objectives ReadObjectives(Node? node)
    {
        var entries = _yaml.Map(node, "objectives", ObjectiveKeys);
        return new Objectives
        {
            MaxWritePause = Time("max-write-pause", applies: true, ""),
            MaxRecovery = entries.GetValueOrDefault("max-recovery") is { Text: Duration.Off }
                ? Timeout.InfiniteTimeSpan
                : Time("max-recovery", applies: true, ""),
            MaxDelay = Time("max-delay", _use == ScenarioUse.Exec, "exec"),
            MaxLost = Count("max-lost"),
            MaxDuplicated = Count("max-duplicated"),
            MaxReordered = Count("max-reordered"),
            MaxCrashes = Count("max-crashes"),
        };

        TimeSpan? Time(string key, bool applies, string commands)
        {
            if (entries.TryGetValue(key, out Node? value) && !applies)
                _yaml.Error(value, $"{key} applies only to {commands}");
            return _yaml.Time(value, key);
        }

        int Count(string key)
        {
            Node? value = entries.GetValueOrDefault(key);
            int count = value is { Text: "any" }
                ? Objectives.Any
                : (int)(_yaml.Number(value, key, 0, MaxCount) ?? 0);
            if (count > 0 && _use != ScenarioUse.Exec)
                _yaml.Error(value!, $"{key} must be 0; only exec can allow more, for the program under test");
            return count;
        }
    }

    private FaultDefinition? ReadDefinition(string name, Node node)
    {
        LaunchedProcess.CheckSupported("a scenario with commands");
        if (!FaultName().IsMatch(name))
            _yaml.Error(node, $"'{name}' is not a valid fault name; use letters, digits, - and _");
        var entries = _yaml.Map(node, $"fault '{name}'", "inject", "heal", "timeout");
        if (!entries.ContainsKey("inject"))
            _yaml.Error(node, $"fault '{name}' needs an inject command");
        FaultCommand? inject = ReadCommand(entries.GetValueOrDefault("inject"), "inject");
        FaultCommand? heal = ReadCommand(entries.GetValueOrDefault("heal"), "heal");
        TimeSpan timeout = _yaml.Time(entries.GetValueOrDefault("timeout"), "timeout") ?? DefaultTimeout;
        return inject is null ? null : new FaultDefinition(inject, heal, timeout);
    }

    private FaultCommand? ReadCommand(Node? node, string key)
    {
        if (node is null)
            return null;
        string?[] words = node.Items is { } list
            ? [.. list.Select(word => _yaml.Text(word, $"an argument of {key}"))]
            : [_yaml.Text(node, key)];
        if (words.Contains(null))
            return null;

        FaultCommand command = new([.. words.OfType<string>()], IsScript: node.Items is null);
        if (string.IsNullOrWhiteSpace(words.FirstOrDefault()))
            _yaml.Error(node, $"{key} is empty");
        else if (command.Words.Any(word => word.AsSpan().ContainsAny("\uFFFD\u00A0\u201C\u201D\u2018\u2019\0")))
            _yaml.Error(node, $"{key} has typographic quotes, no-break spaces or invalid UTF-8; retype them");
        else
            command.FindMistakes().ToList().ForEach(mistake => _yaml.Error(node, $"{key}: {mistake}"));
        return command;
    }

    private ScenarioStep? ReadStep(Node node)
    {
        var entries = _yaml.Map(node, "a step", "wait", "fault", "target", "for");
        if (entries.Count == 1 && entries.TryGetValue("wait", out Node? wait))
            return _yaml.Time(wait, "wait") is { } time ? new WaitStep(time) : null;
        if (entries.ContainsKey("wait") || !entries.TryGetValue("fault", out Node? fault))
        {
            _yaml.Error(node, "a step has either wait, or fault with optional target and for; start each with '- '");
            return null;
        }

        Node? length = entries.GetValueOrDefault("for");
        bool isLong = length is { Text: Long };
        if (isLong && _use == ScenarioUse.Verify)
            _yaml.Error(length!, $"'for: {Long}' applies only to run and exec; give a duration");
        TimeSpan duration = _yaml.Time(isLong ? null : length, "for") ?? DefaultDuration;
        if (_yaml.Text(fault, "fault") is not { } name)
            return null;

        string[] builtIn = [.. FaultNames.Available(_use == ScenarioUse.Exec).Select(each => each.Name)];
        if (!_defined.TryGetValue(name, out FaultDefinition? commands)
            && (_use == ScenarioUse.Verify || !builtIn.Contains(name)))
        {
            string known = string.Join(", ", _defined.Keys.Union(_use == ScenarioUse.Verify ? [] : builtIn));
            _yaml.Error(fault, $"unknown fault '{name}'; define its commands under faults"
                + (known == "" ? "" : $", or use one of {known}"));
            return null;
        }

        Node? target = entries.GetValueOrDefault("target");
        IReadOnlyList<Aim> aims = _defined.ContainsKey(name) ? Fault.AtBrokers : FaultCatalogue.Make(name).Aims;
        FaultStep step = new(name, aims[0], null, duration, _yaml.Where(target ?? fault), commands) { IsLong = isLong };
        return _yaml.Text(target, "target") is { } text ? WithTarget(step, aims, text, target!) : step;
    }

    private FaultStep WithTarget(FaultStep step, IReadOnlyList<Aim> aims, string text, Node node)
    {
        bool takesId = aims.Contains(Aim.One);
        bool takesNone = step.Commands is { Inject.UsesBroker: false, Heal: null or { UsesBroker: false } };
        if (takesId && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id))
            return step with { Aim = null, Broker = id };
        if (takesNone && text == NoTarget)
            return step with { Aim = null };
        if (AimNames.Find(text) is { } aim && aims.Contains(aim))
            return step with { Aim = aim };

        List<string> allowed = [.. aims.Intersect(Fault.AtBrokers).Select(AimNames.NameOf)];
        allowed.AddRange(takesNone ? [NoTarget] : []);
        allowed.AddRange(takesId ? ["or a broker id"] : []);
        _yaml.Error(node, allowed.Count == 0
            ? $"'{step.Name}' takes no target"
            : $"'{text}' is not a target of '{step.Name}'; use {string.Join(", ", allowed)}");
        return step;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9_-]*\z")]
    private static partial Regex FaultName();
}
