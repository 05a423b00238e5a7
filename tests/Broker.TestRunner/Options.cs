using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.TestRunner;

/// <summary>Which tests a run has. The names are the options, in lower case.</summary>
internal enum Selection
{
    Smoke,
    Quick,
    Standard,
    Gate,
    Due,
    Full,
}

/// <summary>The command line of <c>scripts/test</c>.</summary>
internal sealed partial record Options
{
    public const string Usage = """
        usage: scripts/test [--smoke | --quick | --standard | --gate | --due | --full] [OPTION]...

        Without options, runs a slice of every suite (--smoke). With any option, the default is --standard.

          --smoke         the slices in tests/slices.txt, which need only a few tools
          --quick         unit tests only, with few seeds (no broker processes, simulation or mutants)
          --standard      every test of the default tier, with all stock clients and a rolling upgrade
          --gate          what a change must pass; .ci/run calls this
          --due           the jobs that failed, that have no result but recently changed files, or that are stale
          --full          every job; stock clients and chaos run on the native executable

          --suite NAME    only this suite: Raft, Storage.Tests, Broker.Interop.Tests, ... (may be repeated)
          --filter TEXT   only tests of the tier whose full name contains TEXT
          --job NAME      only this job, its parts or its suite; implies --full unless --due is given (may be repeated)
          --list          print the suites and exit; with --gate, --due or --job, print the jobs and their state

          --budget TIME   with --due: start only jobs that should end within this time, such as 40m or 2h
          --since COMMIT  with --due: a job that passed at COMMIT or later is stale only if what it covers has changed
          --shard K/N     with --due or --full: only the K-th of N disjoint sets of jobs, for one of N machines

          --jobs N        processes at a time (default: one per core, at most 4); except with --due and --full, as many
                          again at the lowest priority for the simulation, mutants and checks
          --native        compile the native executable, and run the CLI, stock clients, chaos and the console on it
          --analyzers     build with the analyzers
          --fail-fast     stop as soon as a unit test has failed
          --keep-going    run everything even after a failure, also with --gate
          --scenario TEXT also run the Interop tests of the full tier whose name contains TEXT (may be repeated)
          --check NAME=COMMAND
                          also run a shell command after the build, and fail if it does (may be repeated)
          --no-install    do not install missing tools

        The result of each job is written to .build/jobs.tsv as it arrives. With --gate, --due and --job, the clones on
        this machine share their results through BROKER_RELEASE_CACHE (default: ~/.cache/broker/releases).
        Output is kept in .build/tests/NAME.log and per-test times in .build/tests/durations.tsv. A suite that crashes,
        exceeds its time limit, leaves processes behind or runs no test counts as a failure.
        """;

    public Selection Selection { get; private set; }

    public List<string> Suites { get; } = [];

    public List<string> Jobs { get; } = [];

    public List<string> Scenarios { get; } = [];

    public List<(string Name, string Command)> Checks { get; } = [];

    public string? Filter { get; private set; }

    public TimeSpan? Budget { get; private set; }

    public string? Since { get; private set; }

    public (int Number, int Count)? Shard { get; private set; }

    public int Slots { get; private set; } = Math.Min(Environment.ProcessorCount, 4);

    public bool Native { get; private set; }

    public bool Analyzers { get; private set; }

    public bool FailFast { get; private set; }

    private bool KeepsGoing { get; set; }

    public bool Installs { get; private set; } = true;

    public bool Lists { get; private set; }

    public bool ShowsHelp { get; private set; }

    /// <summary>Whether the run consists of whole jobs of the catalog.</summary>
    public bool RunsJobs => Selection >= Selection.Gate && Filter is null;

    public static Options Parse(IReadOnlyList<string> arguments)
    {
        var options = new Options();
        Selection? selection = arguments.Count == 0 ? Selection.Smoke : null;
        var rest = new Queue<string>(arguments);
        while (rest.TryDequeue(out string? option))
        {
            if (option is "--smoke" or "--quick" or "--standard" or "--gate" or "--due" or "--full")
            {
                Selection next = Enum.Parse<Selection>(option[2..], ignoreCase: true);
                Require((selection ?? next) == next, $"use either --{selection} or {option}".ToLowerInvariant());
                selection = next;
            }
            else
            {
                options.Read(option, need => rest.TryDequeue(out string? value) && value != ""
                    ? value
                    : throw new UsageException($"{option} needs {need}"));
            }
        }

        options.Selection = selection ?? (options.Jobs.Count > 0 ? Selection.Full : Selection.Standard);
        if (options.Selection == Selection.Gate)
            options.Native = options.Analyzers = options.FailFast = true;
        options.FailFast &= !options.KeepsGoing;
        if (!options.ShowsHelp)
            options.Validate();
        return options;
    }

    private void Read(string option, Func<string, string> value)
    {
        switch (option)
        {
            case "--suite": Suites.Add(value("a name")); break;
            case "--job": Jobs.Add(value("a name")); break;
            case "--filter": Filter = value("a text"); break;
            case "--scenario": Scenarios.Add(value("a text")); break;
            case "--check": Checks.Add(ParseCheck(value("NAME=COMMAND"))); break;
            case "--budget": Budget = ParseTime(value("a time, such as 40m")); break;
            case "--since": Since = value("a commit"); break;
            case "--shard": Shard = ParseShard(value("K/N, such as 1/4")); break;
            case "--jobs": Slots = ParseSlots(value("a number")); break;
            case "--native": Native = true; break;
            case "--analyzers": Analyzers = true; break;
            case "--fail-fast": FailFast = true; break;
            case "--keep-going": KeepsGoing = true; break;
            case "--no-install": Installs = false; break;
            case "--list": Lists = true; break;
            case "-h" or "--help": ShowsHelp = true; break;
            default: throw new UsageException($"unknown option '{option}'\n\n{Usage}", exitCode: 2);
        }
    }

    private void Validate()
    {
        string name = $"--{Selection}".ToLowerInvariant();
        bool isDueOrFull = Selection is Selection.Due or Selection.Full;
        Require(
            Selection is not (Selection.Smoke or Selection.Gate or Selection.Due)
            || (Filter is null && Scenarios.Count == 0),
            $"--filter and --scenario do not apply to {name}; omit it");
        Require(Selection != Selection.Gate || Suites.Count == 0, "--suite does not apply to --gate; use --standard");
        Require(Selection == Selection.Due || Budget is null, "--budget needs --due");
        Require(Selection == Selection.Due || Since is null, "--since needs --due");
        Require(isDueOrFull || Jobs.Count == 0, $"--job does not apply to {name}; omit it");
        Require(isDueOrFull || Shard is null, "--shard needs --due or --full");
        Require(Filter is null || (Jobs.Count == 0 && Shard is null), "--filter does not apply to --job or --shard");
    }

    private static int ParseSlots(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int slots) && slots > 0
            ? slots
            : throw new UsageException($"--jobs needs a positive number, not '{text}'");

    private static (string, string) ParseCheck(string text) => text.Split('=', 2) is [{ Length: > 0 } name, not ""]
        && name.All(char.IsAsciiLetterLower)
            ? (name, text[(name.Length + 1)..])
            : throw new UsageException("--check needs NAME=COMMAND, with a name of lowercase letters");

    private static (int, int) ParseShard(string text) =>
        text.Split('/') is [var first, var second]
        && int.TryParse(first, CultureInfo.InvariantCulture, out int number)
        && int.TryParse(second, CultureInfo.InvariantCulture, out int count) && number >= 1 && number <= count
            ? (number, count)
            : throw new UsageException($"--shard needs K/N with K from 1 to N, such as 1/4, not '{text}'");

    private static TimeSpan ParseTime(string text)
    {
        Match match = Time().Match(text);
        double seconds = match.Groups[1].Captures.Zip(match.Groups[2].Captures).Sum(part =>
            double.Parse(part.First.Value, CultureInfo.InvariantCulture)
            * part.Second.Value switch { "h" => 3600, "m" => 60, _ => 1 });
        Require(seconds > 0, $"--budget needs a positive time with a unit, such as 90s, 40m or 1h30m, not '{text}'");
        return TimeSpan.FromSeconds(seconds);
    }

    private static void Require(bool holds, string message)
    {
        if (!holds)
            throw new UsageException(message);
    }

    [GeneratedRegex(@"^(?:([0-9]{1,6}(?:\.[0-9]+)?)([hms])){1,3}$")]
    private static partial Regex Time();
}
