using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The segments that are being received from another replica for a snapshot. They have temporary names in the log's
/// directory until the snapshot is installed. Received bytes are kept while the process runs, so that an interrupted
/// transfer resumes.
/// </summary>
internal sealed class StagedSegments(LogResources resources, LogFiles files)
{
    public const string Suffix = Segment.LogSuffix + ".base";

    private readonly IFileSystem _fileSystem = resources.FileSystem;

    /// <summary>The snapshot is smaller than the log that it replaces, so it counts as a rewrite.</summary>
    private bool _freesSpace;

    /// <summary>Prepares for a snapshot's segments, and drops all others. Returns the bytes that are missing.</summary>
    public long Begin(ImmutableArray<BaseSegment> segments, long logBytes)
    {
        DropAllBut([.. segments.Where(segment => LengthOf(segment) > 0)]);
        _freesSpace = resources.Reserve.IsKept && segments.Sum(segment => segment.Length) < logBytes;
        return segments.Sum(segment => segment.Length - LengthOf(segment));
    }

    /// <summary>The bytes that may be staged for the last snapshot that was begun.</summary>
    public long MeasureRoom(bool mayUseReserve) =>
        _freesSpace ? resources.Reserve.MeasureRoomForRewrite() : resources.Reserve.MeasureRoom(mayUseReserve);

    public long LengthOf(BaseSegment segment)
    {
        string path = PathOf(segment);
        if (!_fileSystem.FileExists(path))
            return 0;
        using IFile file = _fileSystem.Open(path, FileMode.Open);
        return SegmentHeader.Read(file, out _)?.Checksum == segment.Checksum ? file.Length : 0;
    }

    public bool TryAdd(BaseSegment segment, long position, ReadOnlyMemory<byte> piece, bool mayUseReserve)
    {
        if (piece.IsEmpty || position + piece.Length > segment.Length || (position > 0 && !IsWhole(piece.Span)))
            return false;
        bool fits = _freesSpace ? resources.Reserve.TryTakeForRewrite(piece.Length)
            : mayUseReserve ? resources.Reserve.TryTakeForProgress(piece.Length, freesSpace: false)
            : resources.Reserve.TryTake(piece.Length, fromReserve: false);
        if (!fits)
            throw SpaceCheck.Full(files.Directory);

        using IFile file = _fileSystem.Open(PathOf(segment), FileMode.OpenOrCreate);
        try
        {
            file.SetLength(position);
            file.Write(piece.Span, position);
        }
        catch (StorageException)
        {
            // Remove the partial piece, so that it does not count as received. If that fails too, the source refuses to
            // continue from inside a frame, and the segment is dropped.
            file.SetLength(position);
            throw;
        }

        if (position == 0)
            return SegmentHeader.Read(file, out _)?.Checksum == segment.Checksum;
        if (position + piece.Length == segment.Length)
            file.FlushWithMetadata();
        return true;
    }

    /// <summary>Deletes a segment that cannot be completed, because the source's copy is gone or differs.</summary>
    public void Drop(BaseSegment segment)
    {
        if (Has(segment))
            _fileSystem.DeleteFile(PathOf(segment));
    }

    /// <summary>
    /// Checks that these segments are complete and deletes other staged ones. Durable on return; call it before writing
    /// the snapshot that lists them.
    /// </summary>
    public void Complete(ImmutableArray<BaseSegment> segments)
    {
        foreach (BaseSegment segment in segments)
        {
            if (LengthOf(segment) != segment.Length)
                throw new StorageException($"{PathOf(segment)} was not received completely");
        }

        DropAllBut(segments);
        files.FlushDirectory();
    }

    public void DropAllBut(ImmutableArray<BaseSegment> segments)
    {
        foreach (string name in _fileSystem.ListFiles(files.Directory))
        {
            if (name.EndsWith(Suffix, StringComparison.Ordinal) && !segments.Any(one => StagedName(one) == name))
                _fileSystem.DeleteFile(Path.Combine(files.Directory, name));
        }
    }

    public bool Has(BaseSegment segment) => _fileSystem.FileExists(PathOf(segment));

    /// <summary>
    /// Gives the segments this replica's incarnation and their final names. Durable on return. Skips those that an
    /// earlier attempt has renamed.
    /// </summary>
    public void PutInPlace(ImmutableArray<BaseSegment> segments, Incarnation incarnation)
    {
        foreach (BaseSegment segment in segments)
        {
            string path = PathOf(segment);
            if (!_fileSystem.FileExists(path))
                continue;
            using (IFile file = _fileSystem.Open(path, FileMode.Open))
            {
                SegmentHeader header = SegmentHeader.Read(file, out string problem)
                    ?? throw new StorageException($"{path}: {problem}");
                file.Write((header with { Incarnation = incarnation }).ToBytes(), 0);
                file.FlushWithMetadata();
            }

            // A reader may have reopened an earlier file of this name just before it was deleted.
            _fileSystem.Rename(path, Path.Combine(files.Directory, segment.Name));
            files.ForgetByName(segment.Name);
        }

        files.FlushDirectory();
    }

    private static bool IsWhole(ReadOnlySpan<byte> frames)
    {
        while (frames.Length > 0)
        {
            if (EntryFrame.Check(frames, out int length) is not FrameStatus.Ok)
                return false;
            frames = frames[length..];
        }

        return true;
    }

    private static string StagedName(BaseSegment segment) =>
        Path.ChangeExtension(segment.Name, null) + Suffix;

    private string PathOf(BaseSegment segment) => Path.Combine(files.Directory, StagedName(segment));
}
