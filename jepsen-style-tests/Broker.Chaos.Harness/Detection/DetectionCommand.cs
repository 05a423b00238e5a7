using System.Collections.Concurrent;
using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Harness.Detection;

/// <summary>Exits with 1 if a bug is found in fewer than 9 of 10 runs, or a correct version fails once.</summary>
internal sealed class DetectionCommand : Command
{
    /// <summary>Starting a cluster takes the most CPU time, so the first runs start one after another.</summary>
    private static readonly TimeSpan StartInterval = TimeSpan.FromSeconds(3);

    private readonly Option<int> _seeds = new("--seeds")
    {
        Description = "Runs of each version",
        DefaultValueFactory = _ => 10,
    };

    private readonly Option<int> _firstSeed = new("--first-seed")
    {
        Description = "The seed of each version's first run",
        DefaultValueFactory = _ => 1,
    };

    private readonly Option<int> _jobs = new("--jobs")
    {
        Description = "Runs at a time",
        DefaultValueFactory = _ => Environment.ProcessorCount,
    };

    private readonly Option<string[]> _only = new("--only")
    {
        Description = "The versions to run, or all of a kind such as postgres",
        AllowMultipleArgumentsPerToken = true,
    };

    private readonly Argument<string[]> _options = new("options") { Description = "After --: options for each run" };

    public DetectionCommand()
        : base("detection", "Measure how often 'broker chaos exec' finds each bug of the sample services")
    {
        _only.AcceptOnlyFromAmong([.. SampleService.All.SelectMany(each => new[] { each.Kind, each.Name }).Distinct()]);
        Options.Add(_seeds);
        Options.Add(_firstSeed);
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
        int started = -1;
        await Parallel.ForEachAsync(
            from seed in Enumerable.Range(parsed.GetValue(_firstSeed), seeds)
            from service in SampleService.All
            where only.Length == 0 || only.Contains(service.Name) || only.Contains(service.Kind)
            select (Service: service, Seed: seed),
            new ParallelOptions { MaxDegreeOfParallelism = jobs, CancellationToken = token },
            async (run, cancel) =>
            {
                if (Interlocked.Increment(ref started) is var index && index < jobs)
                    await Task.Delay(index * StartInterval, cancel);
                Trial trial = await run.Service.TryAsync(run.Seed, folder, parsed.GetValue(_options) ?? [], cancel);
                trials.Add(trial);
                Console.WriteLine($"{run.Service.Name}, seed {run.Seed}: {(trial.IsRight ? "right" : "WRONG")} "
                    + $"after {trial.Time.TotalSeconds:0} s: {trial.Result}");
            });

        DetectionSummary summary = new([.. trials]);
        foreach (string line in summary.Lines())
            Console.WriteLine(line);
        return summary.HasPassed ? 0 : 1;
    }
}
