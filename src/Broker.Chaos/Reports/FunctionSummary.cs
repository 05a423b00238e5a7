using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>How clients fared with one function.</summary>
/// <param name="Latencies">Of those that were done, rising.</param>
internal sealed record FunctionSummary(string Function, int Ok, int Fail, int Info, ImmutableArray<TimeSpan> Latencies)
{
    public static IEnumerable<FunctionSummary> Of(History history) => history.Completions
        .Select(operation => operation.Function)
        .Distinct()
        .Select(function => Of(function, history))
        .OrderByDescending(summary => summary.Ok + summary.Fail + summary.Info);

    /// <summary>The latency that a share of all stays within.</summary>
    public TimeSpan Percentile(double share) => Percentile(Latencies.AsSpan(), share);

    internal static TimeSpan Percentile(ReadOnlySpan<TimeSpan> rising, double share) =>
        rising.IsEmpty ? TimeSpan.Zero : rising[Math.Min(rising.Length - 1, (int)(share * rising.Length))];

    internal static TimeSpan Latency(Operation completion, History history) => TimeSpan.FromTicks(
        (completion.Time - history.Pairs.PartnerOf(completion)!.Time) / TimeSpan.NanosecondsPerTick);

    /// <summary>Counts first: ToArray would leave its temporary buffers in the shared array pool.</summary>
    internal static TimeSpan[] SortedLatencies(IEnumerable<Operation> completions, History history)
    {
        var latencies = new TimeSpan[completions.Count()];
        foreach ((int at, Operation completion) in completions.Index())
            latencies[at] = Latency(completion, history);
        Array.Sort(latencies);
        return latencies;
    }

    // Grouping would hold every operation in memory.
    private static FunctionSummary Of(string function, History history)
    {
        IEnumerable<Operation> Ended(OperationType type) =>
            history.CompletionsOf(kind => kind.Function == function && kind.Type == type);

        TimeSpan[] latencies = SortedLatencies(Ended(OperationType.Ok), history);
        return new FunctionSummary(
            function,
            latencies.Length,
            Ended(OperationType.Fail).Count(),
            Ended(OperationType.Info).Count(),
            ImmutableCollectionsMarshal.AsImmutableArray(latencies));
    }
}
