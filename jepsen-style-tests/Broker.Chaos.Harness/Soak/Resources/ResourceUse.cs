using Broker.Chaos.Reports;

namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>The brokers' memory, descriptors and disk use in one run.</summary>
/// <param name="samples">All of the run. The memory limit applies to each.</param>
/// <param name="steady">The period of constant load, in which use must not grow.</param>
internal sealed class ResourceUse(
    IReadOnlyList<ResourceSample> samples, (TimeSpan From, TimeSpan To) steady, long memoryLimit)
{
    private readonly Trend[] _trends =
        [.. Trend.Of([.. samples.Where(sample => sample.Time >= steady.From && sample.Time <= steady.To)])];

    /// <summary>The brokers that the kernel killed at the limit of their cgroup.</summary>
    public IReadOnlyList<int> Killed { get; init; } = [];

    public IEnumerable<RunCheck> Checks()
    {
        string[] exceeded =
        [
            .. from broker in samples.GroupBy(sample => sample.Broker)
               let peak = broker.Max(sample => sample.PeakMemory)
               where peak > memoryLimit
               select $"broker {broker.Key} used {Resource.Memory.Format(peak)}",
            .. Killed.Select(broker => $"broker {broker} was killed for lack of memory"),
        ];
        string[] growing = [.. _trends.Where(trend => trend.Grows).Select(Describe)];
        string[] unmeasured =
        [
            .. from resource in Resource.All
               where !_trends.Any(trend => trend.Resource == resource && trend.IsChecked)
               select $"{resource.Name}: no broker was measured for {Trend.Shortest.TotalMinutes} minutes",
        ];

        // A run that was long enough must have measured its long-lived broker.
        bool isShort = steady.To - steady.From < Trend.Shortest + TimeSpan.FromMinutes(1);
        return
        [
            new("memory-limit", "A broker's resident memory exceeded the limit", exceeded.Length, exceeded),
            new("resource-growth", "A broker's memory, descriptors or disk use kept growing", growing.Length, growing),
            new("growth-unchecked", "A resource was not measured long enough", unmeasured.Length, unmeasured)
            {
                Allowed = isShort ? "the run is too short; increase --time" : null,
                IsError = true,
            },
        ];
    }

    /// <summary>For each resource and broker, its longest trend and its peak.</summary>
    public void WriteTable(TextWriter to)
    {
        to.WriteLine($"{"resource",-13}{"broker",6}{"measured",10}{"2nd quarter",13}{"last quarter",14}{"peak",12}");
        foreach (var trends in _trends.GroupBy(trend => (trend.Resource, trend.Broker)))
        {
            (Resource resource, int broker, TimeSpan length, var first, var last) = trends.MaxBy(each => each.Length)!;
            long peak = samples.Where(sample => sample.Broker == broker)
                .Max(sample => resource == Resource.Memory ? sample.PeakMemory : resource.Of(sample));
            to.WriteLine($"{resource.Name,-13}{broker,6}{Text.Clock(length),10}{resource.Format(first.Median),13}"
                + $"{resource.Format(last.Median),14}{resource.Format(peak),12}");
        }
    }

    public static void WriteCsv(string path, IEnumerable<ResourceSample> rows) => File.WriteAllLines(path,
    [
        "seconds,broker,process,memory_bytes,peak_memory_bytes,descriptors,disk_bytes,"
            + "live_heap_bytes,heap_bytes,client_state_bytes",
        .. rows.Select(at => string.Join<long>(
            ',',
            [
                (long)at.Time.TotalSeconds, at.Broker, at.Process, at.Memory, at.PeakMemory, at.Descriptors, at.Disk,
                at.Heap.Live, at.Heap.Used, at.Heap.ClientState,
            ])),
    ]);

    private static string Describe(Trend trend) =>
        $"broker {trend.Broker}: {trend.Resource.Name} grew from {trend.Resource.Format(trend.First.Median)} "
        + $"to {trend.Resource.Format(trend.Last.Median)} within {Text.Clock(trend.Length / 2)}";
}
