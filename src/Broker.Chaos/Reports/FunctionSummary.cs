using System.Collections.Immutable;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports;

/// <summary>How clients fared with one function.</summary>
/// <param name="Latencies">Of those that were done, rising.</param>
internal sealed record FunctionSummary(string Function, int Ok, int Fail, int Info, ImmutableArray<TimeSpan> Latencies)
{
    public static IEnumerable<FunctionSummary> Of(History history) => history.Completions
        .GroupBy(operation => operation.Function)
        .OrderByDescending(operations => operations.Count())
        .Select(operations => new FunctionSummary(
            operations.Key,
            operations.Count(operation => operation.Type == OperationType.Ok),
            operations.Count(operation => operation.Type == OperationType.Fail),
            operations.Count(operation => operation.Type == OperationType.Info),
            [
                .. operations.Where(operation => operation.Type == OperationType.Ok)
                    .Select(done => Latency(done, history))
                    .Order(),
            ]));

    /// <summary>The latency that a share of all stays within.</summary>
    public TimeSpan Percentile(double share) => Percentile(Latencies.AsSpan(), share);

    internal static TimeSpan Percentile(ReadOnlySpan<TimeSpan> rising, double share) =>
        rising.IsEmpty ? TimeSpan.Zero : rising[Math.Min(rising.Length - 1, (int)(share * rising.Length))];

    internal static TimeSpan Latency(Operation completion, History history) => TimeSpan.FromTicks(
        (completion.Time - history.Pairs.PartnerOf(completion)!.Time) / TimeSpan.NanosecondsPerTick);
}
