using System.Globalization;
using Broker.Chaos.Harness.Soak.Resources;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// The report folder of a soak run. Each workload has a report in a subfolder. The top one has the cluster's history
/// and the verdict of the whole run.
/// </summary>
internal sealed class SoakReport(
    SoakWorkloads workloads,
    IReadOnlyList<Guard> guards,
    IReadOnlyList<ISoakActivity> activities,
    IReadOnlyList<(string Meaning, long Count)> evidence,
    ResourceUse resources,
    Demotions demotions)
{
    public const string SummaryName = "summary.txt";

    public Report Write(string folder, RunFacts facts, History cluster)
    {
        using StringWriter summary = new(CultureInfo.InvariantCulture);
        List<string> anomalies = [];
        foreach (SoakWorkload each in workloads.All)
        {
            // The effects of faults are checked once, for the whole run.
            RunFacts part = facts with { RequiresEffects = false };
            Report own = Report.Of(
                part with { Workload = each.Name, Client = each.Stage.Library.Name, Keys = each.Stage.Keys.Names },
                each.Recorder.ToHistory());
            ReportFolder.Write(ReportFolder.Prepare(Path.Combine(folder, each.Name), each.Name), own);
            anomalies.AddRange(own.Verdict.Failures.Select(
                finding => $"{each.Name}: {Text.Count(finding)} {finding.Name}; {finding.Examples[0].What}"));
            summary.WriteLine($"\n== {each.Name}");
            Summary.Write(summary, own);
        }

        summary.WriteLine("\n== features");
        foreach ((string meaning, long count) in evidence)
            summary.WriteLine("{0,-40}{1,14:N0}", meaning, count);
        summary.WriteLine("\n== resources (medians)");
        resources.WriteTable(summary);

        RunCheck[] checks = [.. Checks(anomalies), demotions.Check(FaultWindows.Of(cluster))];
        Report report = Report.Of(facts with { Keys = workloads.Keys.Names, Checks = checks }, cluster);
        ReportFolder.Write(folder, report);
        summary.WriteLine("\n== the whole run");
        Summary.Write(summary, report, withFailovers: false);
        File.WriteAllText(Path.Combine(folder, SummaryName), summary.ToString());
        return report;
    }

    private RunCheck[] Checks(List<string> anomalies)
    {
        string[] unused = [.. evidence.Where(each => each.Count == 0).Select(each => $"no {each.Meaning}")];
        string[] accepted =
            [.. guards.Where(guard => guard.Accepted > 0).Select(guard => $"{guard.Name}: {guard.Accepted} accepted")];
        return
        [
            new("workload-anomaly", "The report in a workload's folder has an anomaly", anomalies.Count, anomalies),
            new("write-not-refused", "An invalid or unauthorized write was accepted", accepted.Length, accepted),
            new("feature-unused", "The run did not exercise a feature", unused.Length, unused) { IsError = true },
            .. activities.Select(activity => activity.Check),
            .. resources.Checks(),
        ];
    }
}
