namespace Broker.Storage;

// A segment that is larger than the free disk space cannot be rewritten. It is split first: its end is copied to a new
// segment, the tail, and its own file is truncated to the head. That needs space only for the tail, and returns it.
// The result is what the log would be had it rolled there, so it needs no new format.
//
// The steps, each durable before the next:
//   1. Write the tail under a temporary name.
//   2. Write the split file: the headers of the head, the tail and the next segment.
//   3. Rename the tail into place. A crash before this leaves the log unchanged. After it, the next opening repeats
//      the remaining steps, which also repairs a torn header.
//   4. Overwrite the next segment's header, which describes its predecessor.
//   5. Truncate the head.
//   6. Delete the split file.

/// <summary>The record of a segment split that is in progress. DISK only.</summary>
internal sealed class SplitFile(IFileSystem fileSystem, LogFiles files)
{
    public const string Name = "split";

    private string FilePath => Path.Combine(files.Directory, Name);

    /// <summary>Step 2.</summary>
    public void Write(SegmentHeader head, SegmentHeader tail, SegmentHeader next) =>
        DurableFile.Replace(fileSystem, FilePath, head.ToBytes(), tail.ToBytes(), next.ToBytes());

    /// <summary>Steps 4 to 6. No reader may still expect the tail's entries in the head's file.</summary>
    public void Complete(Segment head, Segment next, SegmentHeader nextHeader)
    {
        if (IsOnDisk(next))
        {
            using FileLease lease = files.Lease(next.Path);
            lock (files.HeaderGate)
            {
                lease.File.Write(nextHeader.ToBytes(), 0);
                next.Header = nextHeader;
            }

            lease.File.FlushWithMetadata();
        }

        if (IsOnDisk(head))
        {
            using FileLease lease = files.Lease(head.Path);
            LogFiles.CutTo(lease.File, head);
        }

        Delete();
    }

    /// <summary>Completes or abandons the split that a crash interrupted. Call before the log is recovered.</summary>
    public void Recover()
    {
        if (ReadPending(fileSystem, files.Directory) is not var (head, next))
        {
            Delete();
            return;
        }

        // The previous process may have ended before it flushed the rename.
        files.FlushDirectory();
        Complete(head, next, next.Header);
    }

    /// <summary>
    /// Reads the split file. Returns the head and the next segment as the remaining steps will leave them, or null if
    /// the log is still unchanged. Changes nothing.
    /// </summary>
    public static (Segment Head, Segment Next)? ReadPending(IFileSystem fileSystem, string directory)
    {
        using IFile file = fileSystem.Open(Path.Combine(directory, Name), FileMode.Open);
        List<SegmentHeader> headers = [];
        for (long at = 0; SegmentHeader.Read(file, out _, at) is { } header; at += header.Size)
            headers.Add(header);
        return headers is [var head, var tail, var next] && IsInPlace(fileSystem, new Segment(directory, tail))
            ? (new Segment(directory, head) { Length = tail.PreviousLength }, new Segment(directory, next))
            : null;
    }

    /// <summary>False if an older release, which ignores the split file, has replaced the segment.</summary>
    public static bool Holds(IFile file, Segment segment) =>
        SegmentHeader.Read(file, out _) is not { } found || found.CreatedAt == segment.Header.CreatedAt;

    private static bool IsInPlace(IFileSystem fileSystem, Segment tail)
    {
        if (!fileSystem.FileExists(tail.Path))
            return false;
        using IFile file = fileSystem.Open(tail.Path, FileMode.Open);
        return SegmentHeader.Read(file, out _)?.Checksum == tail.Header.Checksum;
    }

    private bool IsOnDisk(Segment segment)
    {
        using IFile? file = files.OpenApart(segment.Path);
        return file is not null && Holds(file, segment);
    }

    private void Delete()
    {
        fileSystem.DeleteFile(FilePath);
        files.FlushDirectory();
    }
}
