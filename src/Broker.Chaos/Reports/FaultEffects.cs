using System.Collections.Immutable;
using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>Finds what proves, in a history, that each injected fault took effect.</summary>
internal sealed class FaultEffects
{
    /// <summary>A fault must multiply the writes' usual latency, pause or failure rate by this.</summary>
    private const int Factor = 4;

    /// <summary>The cluster's state is polled, so a change can be recorded this long after its fault.</summary>
    private const long Grace = 3_000_000_000;

    // Less than these is the noise of a busy machine.
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan ShortestDelay = TimeSpan.FromMilliseconds(20);

    private readonly History _history;
    private readonly ImmutableArray<FaultWindow> _windows;

    /// <summary>For each window, the latest end of it and of those that began earlier.</summary>
    private readonly long[] _latestEnds;
    private readonly Operation[] _observations;
    private readonly Lazy<TimeSpan> _usualLatency;
    private readonly Lazy<TimeSpan> _usualPause;
    private readonly Lazy<double> _usualFailureRate;

    private FaultEffects(History history, ImmutableArray<FaultWindow> windows)
    {
        (_history, _windows) = (history, windows);
        long latest = long.MinValue;
        _latestEnds = [.. windows.Select(window => latest = Math.Max(latest, window.To))];
        _observations = [.. history.With(name => name is Functions.Failover or Functions.LeftIsr or Functions.Stopped)];
        _usualLatency = new(() => MedianLatency(Writes.Where(write => IsQuiet(write.Time, write.Time))));
        _usualPause = new(() => Outages.Of(history).Where(outage => IsQuiet(outage.From, outage.To))
            .Select(outage => outage.Length).DefaultIfEmpty().Max());
        _usualFailureRate = new(() => Writes.Where(write => IsQuiet(history.Pairs.PartnerOf(write)!.Time, write.Time))
            .Select(write => HasFailed(write) ? 1.0 : 0).DefaultIfEmpty().Average());
    }

    private IEnumerable<Operation> Writes => _history.CompletionsOf(Outages.IsWrite);

    /// <summary>The history's faults, each with its <see cref="FaultWindow.Effects"/>.</summary>
    public static ImmutableArray<FaultWindow> Of(History history)
    {
        FaultEffects effects = new(history, FaultWindows.Of(history));
        return [.. effects._windows.Select(window => window with { Effects = effects.Find(window) })];
    }

    // Workloads abort some transactions on purpose.
    private static bool HasFailed(Operation write) =>
        write.Type == OperationType.Info || (write.Type == OperationType.Fail && write.Function != Functions.Txn);

    private ImmutableArray<string> Find(FaultWindow window)
    {
        if (window.Deeds.Contains(Fault.NoEffect, StringComparison.Ordinal))
            return [];
        ImmutableArray<string> effects = [.. window.Effects.Concat(OnBrokers(window)).Distinct()];

        // What clients noticed names no broker, so it proves nothing while another fault is active.
        bool isAlone = _windows.Count(other => other.From < window.To && window.From < other.To) <= 1;
        if (!effects.IsEmpty || !isAlone || OnClients(window) is not { } noticed)
            return effects;

        // If another broker failed meanwhile, the fault may have hit that one instead of its target.
        return _observations.FirstOrDefault(each =>
            each.Time >= window.From && each.Time <= window.To && each.Function != Functions.Failover) is { } other
            ? [$"{noticed}, but broker {((Told)other.Value).Text} failed"]
            : [noticed];
    }

    private IEnumerable<string> OnBrokers(FaultWindow window)
    {
        long end = _windows.Select(next => next.From).Where(from => from > window.To).Append(window.To + Grace).Min();
        return from observation in _observations
               where observation.Time >= window.From && observation.Time <= end
               let broker = ((Told)observation.Value).Text
               where window.Brokers.Contains(broker) || !window.Brokers.Any()
               select observation.Function switch
               {
                   Functions.Failover => $"leadership moved from broker {broker}",
                   Functions.LeftIsr => $"broker {broker} left an ISR",
                   _ => $"broker {broker} exited",
               };
    }

    private string? OnClients(FaultWindow window)
    {
        IEnumerable<Operation> writes = _history.Operations
            .OfKind(kind => kind.IsCompletion && Outages.IsWrite(kind), window.FirstIndex)
            .TakeWhile(write => write.Time <= window.To);

        // A write that began earlier may have failed because of the previous fault.
        int failed = writes.Count(write => HasFailed(write) && _history.Pairs.PartnerOf(write)!.Time >= window.From);
        if (failed > writes.Count() * _usualFailureRate.Value * Factor)
            return failed == 1 ? "a write failed" : $"{Text.Of(failed)} writes failed";
        if (window.LongestOutage >= ShortestPause && window.LongestOutage >= _usualPause.Value * Factor)
            return $"writes paused for {Text.Of(window.LongestOutage)}";
        (TimeSpan latency, TimeSpan usual) = (MedianLatency(writes), _usualLatency.Value);
        return usual > TimeSpan.Zero && latency >= usual * Factor && latency >= usual + ShortestDelay
            ? $"the median write took {Text.Of(latency)} instead of {Text.Of(usual)}"
            : null;
    }

    private bool IsQuiet(long from, long to)
    {
        // The earliest window that has not ended by then decides.
        int found = Array.BinarySearch(_latestEnds, from);
        return found < 0 && (~found == _windows.Length || to < _windows[~found].From);
    }

    private TimeSpan MedianLatency(IEnumerable<Operation> writes) => FunctionSummary.Percentile(
        FunctionSummary.SortedLatencies(writes.Where(write => write.Type == OperationType.Ok), _history), 0.5);
}
