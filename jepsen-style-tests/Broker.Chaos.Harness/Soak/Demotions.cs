using System.Collections.Concurrent;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Harness.Soak;

/// <summary>Fails a run in which a broker gave up its leaderships although no fault had slowed it.</summary>
/// <param name="now">The time since the history began.</param>
internal sealed class Demotions(Func<TimeSpan> now)
{
    /// <summary>Covers the broker's observation window and the interval between scrapes.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(25);

    private readonly ConcurrentDictionary<(int Broker, int Process, string Metric, double Count), TimeSpan> _seen = [];

    public static IReadOnlyList<string> Metrics { get; } = ["broker_demotions_total", "broker_disk_stalls_total"];

    public void Observe(int broker, int process, string metric, double count) =>
        _seen.TryAdd((broker, process, metric, count), now());

    public RunCheck Check(IReadOnlyCollection<FaultWindow> faults)
    {
        string[] unexplained =
        [
            .. from each in _seen
               where each.Key.Count > 0 && !faults.Any(fault => Explains(fault, each.Key.Broker, each.Value))
               orderby each.Value
               select $"broker {each.Key.Broker}: {each.Key.Metric} rose to {each.Key.Count} at {Text.Of(each.Value)}",
            .. Metrics.Except(_seen.Keys.Select(key => key.Metric)).Select(metric => $"no broker served {metric}"),
        ];
        return new("healthy-broker-demoted", "A broker without a fault was demoted", unexplained.Length, unexplained);
    }

    private static bool Explains(FaultWindow fault, int broker, TimeSpan at) =>
        fault.Name is "pause" or "isolate" or "one-way" && fault.Brokers.Contains($"{broker}")
        && fault.From <= at.TotalNanoseconds && (at - Aftermath).TotalNanoseconds <= fault.To;
}
