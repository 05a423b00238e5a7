using System.Collections.Immutable;
using System.Globalization;

namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>Something that a broker must not use more and more of.</summary>
/// <param name="Tolerance">The growth that still counts as flat.</param>
/// <param name="SurvivesRestarts">Otherwise a restart frees it, and each process has its own trend.</param>
internal sealed record Resource(string Name, Func<ResourceSample, long> Of, long Tolerance, bool SurvivesRestarts)
{
    private const long MiB = 1 << 20;

    public static Resource Memory { get; } = new("memory", sample => sample.Memory, 16 * MiB, false);

    public static Resource LiveHeap { get; } = new("live heap", sample => sample.Heap.Live, 4 * MiB, false);

    public static Resource Descriptors { get; } = new("descriptors", sample => sample.Descriptors, 20, false);

    public static Resource Disk { get; } = new("disk", sample => sample.Disk, 4 * MiB, true);

    public static ImmutableArray<Resource> All { get; } = [Memory, LiveHeap, Descriptors, Disk];

    public bool IsIn(ResourceSample sample) => this != LiveHeap || Of(sample) > 0;

    public string Format(long amount) => this == Descriptors
        ? amount.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{(double)amount / MiB:0.0} MiB");
}
