using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>The write pauses of one kind of fault. Each injection contributes its longest pause.</summary>
/// <param name="Delay">The longest time that a record took through the program under test.</param>
internal sealed record FailoverRow(
    string Fault, int Times, TimeSpan P50, TimeSpan P99, FaultWindow Worst, TimeSpan? Delay)
{
    /// <summary>The row of a run without injected faults, whose pauses an operator or the load caused.</summary>
    public const string Observed = "observed";

    private static readonly TimeSpan ShortestObserved = TimeSpan.FromMilliseconds(100);

    public TimeSpan Max => Worst.LongestOutage;

    /// <param name="delays">One for each window, or null.</param>
    public static ImmutableArray<FailoverRow> Of(
        History history, ImmutableArray<FaultWindow> windows, IReadOnlyList<TimeSpan>? delays) =>
    [
        .. from each in (windows.IsEmpty ? ObservedPauses(history) : windows.AsEnumerable()).Index()
           group each by each.Item.Name into fault
           let rising = fault.Select(each => each.Item).OrderBy(window => window.LongestOutage).ToArray()
           select new FailoverRow(
               fault.Key,
               rising.Length,
               Percentile(rising, 50),
               Percentile(rising, 99),
               rising[^1],
               fault.Max(each => each.Index < delays?.Count ? delays[each.Index] : (TimeSpan?)null)),
    ];

    // Nearest rank.
    private static TimeSpan Percentile(FaultWindow[] rising, int percent) =>
        rising[(((rising.Length * percent) + 99) / 100) - 1].LongestOutage;

    /// <summary>Pauses of several partitions that overlap count as one.</summary>
    private static List<FaultWindow> ObservedPauses(History history)
    {
        List<FaultWindow> pauses = [];
        foreach (Outage outage in Outages.AfterStartup(history).Where(each => each.Length >= ShortestObserved)
                     .OrderBy(each => each.From))
        {
            FaultWindow pause = new(Observed, $"key {outage.Key}", "", outage.From, outage.To, outage.Length);
            if (pauses is [.., var last] && pause.From < last.To)
            {
                FaultWindow longer = pause.LongestOutage > last.LongestOutage ? pause : last;
                pauses[^1] = longer with { To = Math.Max(pause.To, last.To) };
            }
            else
            {
                pauses.Add(pause);
            }
        }

        return pauses;
    }
}
