using System.Collections.Concurrent;
using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Harness.Detection;

/// <summary>Exits with 1 if a bug is found in fewer than 9 of 10 runs, or a correct version fails once.</summary>
internal sealed class DetectionCommand : Command
{
    private const double LeastRate = 0.9;

    private readonly Option<int> _seeds = new("--seeds")
    {
        Description = "Runs of each version",
        DefaultValueFactory = _ => 10,
    };

    private readonly Option<int> _jobs = new("--jobs")
    {
        Description = "Runs at a time",
        DefaultValueFactory = _ => Environment.ProcessorCount,
    };

    private readonly Option<string[]> _only = new("--only")
    {
        Description = "The versions to run",
        AllowMultipleArgumentsPerToken = true,
    };

    private readonly Argument<string[]> _options = new("options") { Description = "After --: options for each run" };

    public DetectionCommand()
        : base("detection", "Measure how often 'broker chaos exec' finds each bug of the Invoicing sample")
    {
        _only.AcceptOnlyFromAmong([.. SampleService.All.Select(service => service.Name)]);
        Options.Add(_seeds);
        Options.Add(_jobs);
        Options.Add(_only);
        Arguments.Add(_options);
        SetAction(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        (int seeds, int jobs) = (parsed.GetValue(_seeds), parsed.GetValue(_jobs));
        if (seeds < 1 || jobs < 1)
            throw new ClusterException("--seeds and --jobs must be at least 1");
        await Sandbox.EnableLoopbackAsync();
        string[] only = parsed.GetValue(_only) ?? [];
        string folder = Directory.CreateDirectory(Tree.NewReportFolder(Name)).FullName;
        Console.WriteLine($"the reports go to {folder}");
        ConcurrentBag<Trial> trials = [];
        await Parallel.ForEachAsync(
            from seed in Enumerable.Range(1, seeds)
            from service in SampleService.All
            where only.Length == 0 || only.Contains(service.Name)
            select (Service: service, Seed: seed),
            new ParallelOptions { MaxDegreeOfParallelism = jobs, CancellationToken = token },
            async (run, cancel) =>
            {
                Trial trial = await run.Service.TryAsync(run.Seed, folder, parsed.GetValue(_options) ?? [], cancel);
                trials.Add(trial);
                Console.WriteLine($"{run.Service.Name}, seed {run.Seed}: {(trial.IsRight ? "right" : "WRONG")} "
                    + $"after {trial.Time.TotalSeconds:0} s: {trial.Result}");
            });

        bool hasPassed = true;
        foreach (var runs in trials.GroupBy(trial => trial.Service).OrderBy(runs => runs.Key.Name))
        {
            int right = runs.Count(trial => trial.IsRight);
            hasPassed &= right >= seeds * (runs.Key.Anomaly is null ? 1 : LeastRate);
            Console.WriteLine($"{runs.Key.Name,-26}{runs.Key.Anomaly ?? "passed",-20}{right,3} of {seeds}, "
                + $"in at most {runs.Max(trial => trial.Time).TotalSeconds:0} s");
        }

        return hasPassed ? 0 : 1;
    }
}
