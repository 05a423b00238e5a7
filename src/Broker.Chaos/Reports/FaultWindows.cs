using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Faults.Sites;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>Puts the nemesis's beginnings and ends together.</summary>
internal static class FaultWindows
{
    /// <summary>By their beginnings. What had no end was on until the run's.</summary>
    public static ImmutableArray<FaultWindow> Of(History history)
    {
        long end = history.Operations.IsEmpty ? 0 : history.Operations[^1].Time;
        Dictionary<string, FaultWindow> open = [];
        List<FaultWindow> found = [];
        foreach (Operation operation in history.Operations.OfKind(kind => kind.IsNemesis))
        {
            string told = operation.Value is Told said ? said.Text : "";
            if (NameOf(operation, Functions.Start) is { } begun)
            {
                open[begun] = new FaultWindow(begun, told, "", operation.Time, end, TimeSpan.Zero)
                {
                    FirstIndex = (int)operation.Index,
                };
            }
            else if (NameOf(operation, Functions.Stop) is { } ended && open.Remove(ended, out FaultWindow? window))
            {
                found.Add(With(window, told) with { To = operation.Time });
            }
            else if (NameOf(operation, Functions.Effect) is { } name && open.TryGetValue(name, out FaultWindow? active))
            {
                open[name] = active with { Effects = active.Effects.Add(told) };
            }
            else if (open.TryGetValue(operation.Function, out FaultWindow? still))
            {
                open[operation.Function] = With(still, told);
            }
        }

        found.AddRange(open.Values);
        List<(long, long)> periods = found.ConvertAll(window => (window.From, window.To));
        (TimeSpan, TimeSpan)[] healthy = [.. StalledOperation.HealthyMajorities(history)];
        bool isAlwaysHealthy = healthy is [var only] && only == (TimeSpan.Zero, TimeSpan.MaxValue);
        TimeSpan[] longest = Outages.LongestIn(history, periods);
        TimeSpan[] failovers =
            isAlwaysHealthy ? longest : Outages.LongestIn(history, periods, outage => outage.LengthIn(healthy));
        TimeSpan[] withoutMajority = isAlwaysHealthy
            ? new TimeSpan[found.Count]
            : Outages.LongestIn(history, periods, outage => outage.Length - outage.LengthIn(healthy));
        return [.. found.Select(Measure).OrderBy(each => each.From)];

        FaultWindow Measure(FaultWindow window, int at) => window with
        {
            LongestOutage = longest[at],
            Failover = IsMove(window) ? longest[at] : failovers[at],
            WithoutMajority = IsMove(window) ? TimeSpan.Zero : withoutMajority[at],
        };
    }

    /// <summary>
    /// A move between sites counts as a lost majority, because no recovery limit applies to it. But the standby site is
    /// healthy throughout, so the whole pause is the failover.
    /// </summary>
    private static bool IsMove(FaultWindow window) => window.Name is SiteSwitch.FaultName or SiteLoss.FaultName;

    private static FaultWindow With(FaultWindow window, string deed) => deed.Length == 0
        ? window
        : window with { Deeds = window.Deeds.Length == 0 ? deed : $"{window.Deeds}; {deed}" };

    private static string? NameOf(Operation operation, string prefix) =>
        operation.Function.StartsWith(prefix, StringComparison.Ordinal) ? operation.Function[prefix.Length..] : null;
}
