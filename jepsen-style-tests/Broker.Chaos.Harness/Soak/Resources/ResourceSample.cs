namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>What one broker process used at one time. Sizes are in bytes.</summary>
/// <param name="Time">Since the start of the run.</param>
/// <param name="Memory">Resident memory.</param>
/// <param name="PeakMemory">The most since the process started, also between samples.</param>
/// <param name="Disk">The length of all files in its data directory.</param>
internal sealed record ResourceSample(
    TimeSpan Time, int Broker, int Process, long Memory, long PeakMemory, int Descriptors, long Disk)
{
    public HeapSample Heap { get; init; }
}

/// <summary>What a broker last reported in its metrics, in bytes; 0 if it has not.</summary>
/// <param name="Live">The heap after the last full collection.</param>
/// <param name="Used">The heap, including garbage.</param>
/// <param name="ClientState">The estimate for groups, producers and the like, which explains some growth.</param>
internal readonly record struct HeapSample(long Live, long Used, long ClientState);
