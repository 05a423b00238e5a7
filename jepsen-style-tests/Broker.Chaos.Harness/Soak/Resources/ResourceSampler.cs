using System.Diagnostics;
using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>Measures the brokers from outside, so that it works while they are paused.</summary>
/// <param name="heapOf">The latest report of a process.</param>
internal sealed class ResourceSampler(NodeCluster cluster, Func<int, HeapSample> heapOf)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly List<ResourceSample> _samples = [];

    public TimeSpan Now => Stopwatch.GetElapsedTime(_started);

    /// <summary>Read it after <see cref="RunAsync"/> has ended.</summary>
    public IReadOnlyList<ResourceSample> Samples => _samples;

    public async Task RunAsync(CancellationToken until)
    {
        // The last sample has the peak of the final reads.
        for (bool goesOn = true; goesOn;)
        {
            goesOn = await Deadline.SleepAsync(Interval, until);
            _samples.AddRange(cluster.Nodes.Select(Measure).OfType<ResourceSample>());
        }
    }

    // The line is like "VmRSS:    1234 kB". A process that is exiting has none.
    private static long? BytesOf(string[] status, string field) =>
        Array.Find(status, line => line.StartsWith(field, StringComparison.Ordinal)) is { } found
            ? long.Parse(found.AsSpan()[field.Length..^2].Trim(), CultureInfo.InvariantCulture) * 1024
            : null;

    private static long LengthOf(FileInfo file) => file.Exists ? file.Length : 0;

    private ResourceSample? Measure(Node node)
    {
        try
        {
            if (node.ProcessId is not { } process)
                return null;
            int descriptors = Directory.EnumerateFileSystemEntries($"/proc/{process}/fd").Count();
            long disk = new DirectoryInfo(node.Data).EnumerateFiles("*", SearchOption.AllDirectories).Sum(LengthOf);
            string[] status = File.ReadAllLines($"/proc/{process}/status");
            return (BytesOf(status, "VmRSS:"), BytesOf(status, "VmHWM:")) is ({ } memory, { } peak)
                ? new ResourceSample(Now, node.Id, process, memory, peak, descriptors, disk) { Heap = heapOf(process) }
                : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // The broker was killed, or a folder was deleted meanwhile.
            return null;
        }
    }
}
