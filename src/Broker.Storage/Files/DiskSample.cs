namespace Broker.Storage;

/// <summary>The oldest operation that was in flight when a sample was taken.</summary>
/// <param name="Age">The number of consecutive samples that have seen it; 0 if the disk was idle.</param>
/// <param name="Kind">What the operation does.</param>
/// <param name="Path">Its file or directory.</param>
/// <param name="InFlight">The number of all operations in flight.</param>
internal readonly record struct DiskSample(int Age, DiskOperationKind Kind, string? Path, int InFlight);
