using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Segments of another replica that come for a base. They lie beside the log under names that do not count, and take
/// their places when the base is carried out. What has come is kept while the process lives, so that one that was
/// interrupted goes on where it was.
/// </summary>
internal sealed class StagedSegments(LogResources resources, LogFiles files)
{
    public const string Suffix = Segment.LogSuffix + ".base";

    private readonly IFileSystem _fileSystem = resources.FileSystem;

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
        bool fits = mayUseReserve
            ? resources.Reserve.TryTakeForProgress(piece.Length, freesSpace: false)
            : resources.Reserve.TryTake(piece.Length, fromReserve: false);
        if (!fits)
            throw RecordRoom.Full(files.Directory);

        using IFile file = _fileSystem.Open(PathOf(segment), FileMode.OpenOrCreate);
        try
        {
            file.SetLength(position);
            file.Write(piece.Span, position);
        }
        catch (StorageException)
        {
            // What is left of it must not be taken for whole. Where not even that can be done, the source refuses to go
            // on from there, and it is dropped.
            file.SetLength(position);
            throw;
        }

        if (position == 0)
            return SegmentHeader.Read(file, out _)?.Checksum == segment.Checksum;
        if (position + piece.Length == segment.Length)
            file.FlushWithMetadata();
        return true;
    }

    /// <summary>It can't be completed: its source has it no longer, or it is not what the source has.</summary>
    public void Drop(BaseSegment segment)
    {
        if (Has(segment))
            _fileSystem.DeleteFile(PathOf(segment));
    }

    /// <summary>Only these are left, and durable on return: before the base is, which names them.</summary>
    public void Complete(ImmutableArray<BaseSegment> segments)
    {
        foreach (BaseSegment segment in segments)
        {
            if (LengthOf(segment) != segment.Length)
                throw new StorageException($"{PathOf(segment)} was not received completely");
        }

        foreach (string name in _fileSystem.ListFiles(files.Directory))
        {
            if (name.EndsWith(Suffix, StringComparison.Ordinal) && !segments.Any(one => StagedName(one) == name))
                _fileSystem.DeleteFile(Path.Combine(files.Directory, name));
        }

        files.FlushDirectory();
    }

    public bool Has(BaseSegment segment) => _fileSystem.FileExists(PathOf(segment));

    /// <summary>
    /// They are this replica's from now on, and count. Durable on return; what was put in its place before stays.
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
