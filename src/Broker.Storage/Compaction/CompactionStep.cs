namespace Broker.Storage;

/// <summary>The result of one step of a compaction pass.</summary>
/// <param name="BytesRead">Bytes read from the log, while mapping keys or while rewriting.</param>
/// <param name="BytesWritten">Bytes written to new files.</param>
/// <param name="Ready">
/// A finished replacement segment, if any. Pass it to <see cref="PartitionLog.Adopt"/> before the next step.
/// </param>
internal readonly record struct CompactionStep(long BytesRead, long BytesWritten, CompactedSegment? Ready);
