using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>Percentiles of one pause for each injection.</summary>
internal sealed record Pauses(TimeSpan P50, TimeSpan P99, TimeSpan Max)
{
    public static Pauses Of(IEnumerable<TimeSpan> pauses)
    {
        TimeSpan[] rising = [.. pauses.Order()];
        return new Pauses(Percentile(50), Percentile(99), rising[^1]);

        // Nearest rank.
        TimeSpan Percentile(int percent) => rising[(((rising.Length * percent) + 99) / 100) - 1];
    }
}

/// <summary>The write pauses of one kind of fault. Each injection contributes its longest pause.</summary>
/// <param name="Delay">The longest time that a record took through the program under test.</param>
internal sealed record FailoverRow(string Fault, IReadOnlyList<FaultWindow> Injections, TimeSpan? Delay)
{
    /// <summary>The row of a run without injected faults, whose pauses an operator or the load caused.</summary>
    public const string Observed = "observed";

    private static readonly TimeSpan ShortestObserved = TimeSpan.FromMilliseconds(100);

    public int Times => Injections.Count;

    public Pauses Total => Pauses.Of(Injections.Select(window => window.LongestOutage));

    /// <summary>Without the time in which the faults left no majority, which no cluster could shorten.</summary>
    public Pauses Failover => Pauses.Of(Injections.Select(window => window.Failover));

    public TimeSpan WithoutMajority => Injections.Max(window => window.WithoutMajority);

    public FaultWindow Worst => Injections.MaxBy(window => (window.Failover, window.LongestOutage))!;

    /// <param name="delays">One for each window, or null.</param>
    public static ImmutableArray<FailoverRow> Of(
        History history, ImmutableArray<FaultWindow> windows, IReadOnlyList<TimeSpan>? delays) =>
    [
        .. from each in (windows.IsEmpty ? ObservedPauses(history) : windows.AsEnumerable()).Index()
           group each by each.Item.Name into fault
           select new FailoverRow(
               fault.Key,
               [.. fault.Select(each => each.Item)],
               fault.Max(each => each.Index < delays?.Count ? delays[each.Index] : (TimeSpan?)null)),
    ];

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
