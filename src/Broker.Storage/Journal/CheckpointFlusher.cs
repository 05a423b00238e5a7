namespace Broker.Storage;

/// <summary>
/// Flushes the segments of a journal checkpoint. A disk serves a flush only after the writes that precede it, so one
/// syncfs would stall every append until the whole checkpoint is written. Small steps let appends pass in between.
/// </summary>
internal sealed class CheckpointFlusher(IFileSystem files, string root, TimeProvider time)
{
    private const long StepBytes = 256 << 10;
    private const int StepFiles = 16;

    /// <summary>With more segments than this, a flush for each would take too many of the disk's operations.</summary>
    private const int MaxSteppedFiles = 2048;

    private static readonly TimeSpan MaxSteppedTime = TimeSpan.FromSeconds(2);

    private readonly FlushPlanner _planner = new(files, root);

    /// <param name="segments">Each file, and how many of its bytes may be unwritten.</param>
    /// <param name="isUrgent">Checked before each step. Once it is true, the rest is flushed at once.</param>
    public void Flush(ReadOnlySpan<(IFile File, long Bytes)> segments, Func<bool> isUrgent)
    {
        long begun = time.GetTimestamp();
        while (segments.Length is > 0 and <= MaxSteppedFiles && !isUrgent()
            && time.GetElapsedTime(begun) < MaxSteppedTime)
        {
            segments = segments[Step(segments)..];
        }

        foreach ((IFile file, _) in segments)
            _planner.Add(file);
        _planner.Flush();
    }

    private static int Step(ReadOnlySpan<(IFile File, long Bytes)> segments)
    {
        int count = 1;
        long bytes = segments[0].Bytes;
        while (count < Math.Min(segments.Length, StepFiles) && (bytes += segments[count].Bytes) <= StepBytes)
            count++;

        // The files of a step then share one commit of the file system's own journal.
        for (int i = 1; i < count; i++)
            segments[i].File.StartWriteBack();
        for (int i = 0; i < count; i++)
            segments[i].File.Flush();
        return count;
    }
}
