namespace Broker.Chaos.Harness.Detection;

/// <summary>The figures of a measurement: for each version, and in total.</summary>
internal sealed class DetectionSummary(IReadOnlyList<Trial> trials)
{
    private const double LeastRate = 0.9;

    /// <summary>Whether each bug was found in nine runs of ten, and no correct version was accused.</summary>
    public bool HasPassed => trials.GroupBy(trial => trial.Service).All(MeetsGoal);

    public IEnumerable<string> Lines()
    {
        foreach (var runs in trials.GroupBy(trial => trial.Service).OrderBy(runs => runs.Key.Name))
        {
            yield return $"{runs.Key.Name,-26}{runs.Key.Anomaly ?? "passed",-22}{Score(runs),9}, "
                + $"in at most {runs.Max(trial => trial.Time).TotalSeconds:0} s";
        }

        Trial[] faulty = [.. trials.Where(trial => trial.Service.Anomaly is not null)];
        if (faulty.Length > 0)
        {
            var versions = faulty.GroupBy(trial => trial.Service).ToList();
            yield return $"faulty versions: {versions.Count}; {Score(faulty)} runs found the bug; "
                + $"bugs found in at least 9 of 10 runs: {versions.Count(MeetsGoal)}";
        }

        Trial[] correct = [.. trials.Where(trial => trial.Service.Anomaly is null)];
        if (correct.Length > 0)
        {
            double[] seconds = [.. correct.Select(trial => trial.Time.TotalSeconds).Order()];
            double median = (seconds[(seconds.Length - 1) / 2] + seconds[seconds.Length / 2]) / 2;
            yield return $"correct versions: {correct.DistinctBy(trial => trial.Service).Count()}; "
                + $"{Score(correct)} runs passed; median {median:0} s, longest {seconds[^1]:0} s";
        }
    }

    private static string Score(IEnumerable<Trial> runs) => $"{runs.Count(trial => trial.IsRight)} of {runs.Count()}";

    private static bool MeetsGoal(IGrouping<SampleService, Trial> runs) =>
        runs.Count(trial => trial.IsRight) >= runs.Count() * (runs.Key.Anomaly is null ? 1 : LeastRate);
}
