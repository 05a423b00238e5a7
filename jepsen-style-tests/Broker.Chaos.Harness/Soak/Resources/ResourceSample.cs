namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>What one broker process used at one time. Sizes are in bytes.</summary>
/// <param name="Time">Since the start of the run.</param>
/// <param name="Memory">Resident memory.</param>
/// <param name="PeakMemory">The most since the process started, also between samples.</param>
/// <param name="Disk">The length of all files in its data directory.</param>
internal sealed record ResourceSample(
    TimeSpan Time, int Broker, int Process, long Memory, long PeakMemory, int Descriptors, long Disk);
