using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Broker.TestRunner.Running;

namespace Broker.TestRunner.Planning;

/// <summary>Decides from the options and the jobs' results what a run consists of, and in which order.</summary>
internal sealed class Plan
{
    private static readonly (string Name, string Command)[] GateChecks =
    [
        ("syntax", "check_syntax"),
        ("whitespace", "dotnet format whitespace --folder --verify-no-changes --exclude .build '**/obj' '**/bin'"),
        // Only the order of using directives. The Tidy suite checks the other style rules, in a fraction of the time.
        ("style", "dotnet format style scripts/lib/lint/Imports.csproj --verify-no-changes --diagnostics IMPORTS"),
        ("lint", "scripts/lint"),
    ];

    private readonly Checkout _checkout;
    private readonly Options _options;
    private readonly List<Suite> _allSuites;
    private readonly IReadOnlyList<Job> _catalog;
    private readonly JobResults _results;
    private readonly TestItems _tests;

    /// <param name="variable">Reads the environment.</param>
    public Plan(
        Checkout checkout, Options options, List<Suite> suites, IReadOnlyList<Job> catalog,
        Func<string, string?> variable)
    {
        (_checkout, _options, _allSuites, _catalog) = (checkout, options, suites, catalog);
        _results = new JobResults(checkout, variable(JobResults.CacheVariable));
        _tests = new TestItems(checkout, options, variable);
        Validate();
        Suites = options.Suites.Count > 0
            ? suites.FindAll(suite => options.Suites.Any(suite.IsNamed))
            : suites.FindAll(suite => options.Selection != Selection.Quick || suite.HasUnitTests);
        if (options.Scenarios.Count > 0 && !Suites.Any(suite => suite.Name == Suite.Interop))
            throw new UsageException("--scenario needs the Interop suite");
        Jobs = options.Selection switch
        {
            Selection.Gate => Statuses().FindAll(job => job.IsInGate),
            Selection.Due => [.. JobStatus.ByUrgency(Statuses().Where(job => job.IsDue))],
            Selection.Full => Statuses(),
            _ => [],
        };
        if (options.Jobs.Count > 0 && Statuses().Count == 0)
            throw new UsageException("--job names no job of that suite or shard; omit --suite or --shard");
    }

    public List<Suite> Suites { get; }

    /// <summary>The jobs of the catalog that it runs.</summary>
    public List<JobStatus> Jobs { get; }

    /// <summary>A variable that changes what the jobs check. Their results are then not recorded.</summary>
    public string? Override => _tests.Override;

    /// <summary>The jobs that the options name, with their latest results.</summary>
    public List<JobStatus> Statuses()
    {
        Func<Job, JobResult?> resultOf = _results.Read();
        return
        [
            .. _catalog
                .Where((_, index) => _options.Shard is not var (number, count) || index % count == number - 1)
                .Where(job => _options.Suites.Count == 0 || Suites.Contains(job.Tests?.Suite!))
                .Where(job => _options.Jobs.Count == 0 || _options.Jobs.Any(name => IsNamed(job, name)))
                .Select(job => JobStatus.Of(job, resultOf(job), _checkout, _options.Since)),
        ];
    }

    public WorkItem Build(Steps steps)
    {
        bool isOnlyJobs = _options is { RunsJobs: true, Selection: not Selection.Gate, Scenarios: [] };
        List<Suite> suites = Suites.FindAll(suite =>
            Jobs.Any(job => job.Job.Tests?.Suite == suite)
            || !(isOnlyJobs || (_options.Selection == Selection.Gate && suite.Name == Suite.Mutants)));
        // A command may use any part of the product.
        bool isSolution = suites.Count >= _allSuites.Count - 1
            || (_options.RunsJobs && Jobs.Any(job => job.Job.Command is not null));
        return steps.Build(isSolution ? null : suites, suites.Any(suite => suite.Name == Suite.Mutants));
    }

    /// <summary>Call it after the build: it asks the suites which tests a filter matches. Empty if none.</summary>
    public List<WorkItem> Items(Steps steps)
    {
        IEnumerable<WorkItem> tests = _options.Selection switch
        {
            Selection.Smoke => Suites.Select(suite => Slice(suite, suite.FullName)),
            Selection.Quick => Suites.SelectMany(suite => Whole(suite, Tier.Quick)),
            Selection.Standard => Suites.SelectMany(DefaultTier),
            Selection.Gate => Gate(steps),
            _ when _options.Filter is { } filter => Filtered(Jobs, filter),
            _ => Jobs.Select(job => Recorded(job, steps)),
        };
        List<WorkItem> items =
            [.. tests, .. _options.Scenarios.SelectMany(Scenario), .. Checks(steps, _options.Checks)];
        if (_options.Filter is { } text && !items.Any(item => item.Tests?.Filter == text))
            return [];
        return items.Select(item => item.Name).Concat(Steps.Names).CountBy(name => name)
            .FirstOrDefault(each => each.Value > 1).Key is { } twice
            ? throw new UsageException($"two jobs are named {twice}; give each check and scenario a name of its own")
            : items;
    }

    private void Validate()
    {
        if (_options.Suites.Find(name => !_allSuites.Any(suite => suite.IsNamed(name))) is { } unknownSuite)
            throw new UsageException($"no such suite: {unknownSuite} (see --list)");
        if (_options.Jobs.Find(name => !_catalog.Any(job => IsNamed(job, name))) is { } unknownJob)
            throw new UsageException($"no such job: {unknownJob} (see --due --list)");
        if (_options.Since is { } since && !_checkout.HasCommit(since))
            throw new UsageException($"--since needs a commit of this clone, not '{since}'");
    }

    private static bool IsNamed(Job job, string name) =>
        new[] { job.Name, job.Family, job.Tests?.Suite.Name }.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The slices come first, because they start the longest step: compiling the native executable.</summary>
    private IEnumerable<WorkItem> Gate(Steps steps) =>
    [
        .. Suites.Where(suite => suite.Kind == SuiteKind.Processes)
            .Select(suite => Slice(suite, $"{suite.FullName}-slice")),
        .. Suites.Where(suite => suite.Kind != SuiteKind.Processes && suite.Name != Suite.Mutants)
            .SelectMany(suite => Whole(suite, Tier.Default)),
        .. Jobs.Select(job => Recorded(job, steps)),
        .. Checks(steps, GateChecks),
    ];

    private WorkItem Slice(Suite suite, string name)
    {
        string[] prefixes = SliceOf(suite);
        var job = new Job(name) { Tests = new(suite, Tier.Default) { Prefixes = prefixes }, Lane = LaneOf(suite) };
        return _tests.Create(job) with { MustMatch = (Slices.FileName, prefixes) };
    }

    private string[] SliceOf(Suite suite) =>
        [.. Slices.Parse(File.ReadAllText(_checkout.PathOf(Slices.FileName)), _allSuites)[suite]];

    /// <summary>The slices are part of the default tier, so running that tier checks their names too.</summary>
    private IEnumerable<WorkItem> Whole(Suite suite, Tier tier)
    {
        var tests = new TestSelection(suite, tier) { Filter = _options.Filter };
        if (tests.Filter is not null && !_tests.HasAny(tests))
            yield break;
        yield return _tests.Create(new Job(suite.FullName) { Tests = tests, Lane = LaneOf(suite) }) with
        {
            MustMatch = tier == Tier.Default && tests.Filter is null ? (Slices.FileName, SliceOf(suite)) : null,
        };
    }

    /// <summary>Quick suites stay in the foreground, so that their failures show early.</summary>
    private static Lane LaneOf(Suite suite) =>
        suite is { Kind: SuiteKind.Deterministic, HasUnitTests: false } ? Lane.Background : Lane.Foreground;

    /// <summary>The Interop suite runs one test at a time and needs steps, so it is split as its jobs are.</summary>
    private IEnumerable<WorkItem> DefaultTier(Suite suite)
    {
        if (suite.Name != Suite.Interop)
            return Whole(suite, Tier.Default);
        IEnumerable<Job> jobs = _catalog.Where(job =>
            job.Tests?.Suite == suite && job.Tests.Tier == Tier.Default
            && (!job.IsRepeat || _options is { Native: true, Filter: null }));
        return _options.Filter is { } filter
            ? Filtered(jobs.Select(job => JobStatus.Of(job, null, _checkout, null)), filter)
            : jobs.Select(job => _tests.Create(job));
    }

    private IEnumerable<WorkItem> Scenario(string text)
    {
        List<WorkItem> items = [.. Filtered(Statuses().Where(job => job.Job.Tests?.Suite.Name == Suite.Interop), text)];
        return items.Count == 0
            ? throw new UsageException($"no Interop test's name contains: {text}")
            : items.Select(item => item with { Name = $"{item.Name}-{text}" });
    }

    /// <summary>The matching tests of each job, with the job's steps and seeds. Its parts become one process.</summary>
    private IEnumerable<WorkItem> Filtered(IEnumerable<JobStatus> jobs, string filter) =>
        from status in jobs.Where(each => each.Job is { Tests: not null, IsRepeat: false })
            .DistinctBy(each => each.Job.Family)
        let tests = status.Job.Tests! with { Filter = filter, Part = null }
        where _tests.HasAny(tests)
        select _tests.Create(
            status.Job with { Name = status.Job.Family, Tests = tests }, status.FirstNewSeed(_checkout.Commit));

    private WorkItem Recorded(JobStatus status, Steps steps)
    {
        (Job job, int? seed) = (status.Job, status.FirstNewSeed(_checkout.Commit));
        // At the lowest priority, a job would take many times as long, and its searches would run few seeds.
        if (job.Lane == Lane.Background && _options.Selection != Selection.Gate)
            job = job with { Lane = Lane.Foreground };
        WorkItem item = job.Tests is null
            ? steps.Script(job.Name, job.Command!) with { Lane = job.Lane, Needs = job.Needs }
            : _tests.Create(job, seed);
        return item with
        {
            MustMatch = job.Tests is { Part: null } tests ? (JobCatalog.FileName, tests.Prefixes) : null,
            ExpectedTime = status.ExpectedTime,
            Record = Override is null ? result => Record(status, result, seed) : null,
        };
    }

    /// <summary>Returns why the result is not recorded or not shared, if the user should know.</summary>
    private string? Record(JobStatus status, WorkResult result, int? seed)
    {
        Outcome outcome = result.Failed > 0 ? Outcome.Failed : result.Skipped > 0 ? Outcome.Skipped : Outcome.Passed;
        if (outcome == Outcome.Skipped && status.State == JobState.Failed)
            return "not recorded, because it failed before, and skipped tests this time";
        // Steps and scripts build from the working tree, so the job may have run any mixture of the two states.
        if (outcome != Outcome.Failed && status.Job.InputsIn(new Checkout(_checkout.Root)) != status.Inputs)
            return "not recorded, because its files changed during the run";
        return _results.Add(new JobResult(
            status.Job.Name, outcome, _checkout.Commit, DateTime.UtcNow, (int)result.Time.TotalSeconds,
            (int)result.CpuTime.TotalSeconds, result.FailedSeed ?? seed, status.Inputs, status.Covered));
    }

    private static IEnumerable<WorkItem> Checks(Steps steps, IEnumerable<(string Name, string Command)> checks) =>
        checks.Select(check => steps.Script(check.Name, check.Command) with { Lane = Lane.Background });
}
