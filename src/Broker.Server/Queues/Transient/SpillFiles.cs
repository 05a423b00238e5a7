using Broker.Model;
using Broker.Server.Discarding;
using Broker.Server.Partitions.Reading;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Queues.Transient;

internal sealed record SpillFile(long Number, int Bytes, uint Checksum)
{
    private bool _isGone;

    /// <summary>Notes that it is deleted or lost. Returns true only the first time.</summary>
    public bool TryEnd() => !Interlocked.Exchange(ref _isGone, true);
}

/// <summary>
/// The files of a broker's transient queues. They are never flushed, and the next start deletes them. Together they
/// take no more disk space than they leave free, so replicated logs keep the rest. Thread-safe.
/// </summary>
internal sealed partial class SpillFiles(
    IFileSystem files, string directory, DiskReads disk, MemoryBudget memory, DiscardLog discards, ILogger logger)
{
    public const string DirectoryName = "transient";

    private const int BlockBytes = 4096;

    /// <summary>They leave 2% of the disk free, which is more than the logs do.</summary>
    private const int FreeDivisor = 50;

    private long _lastNumber;
    private long _bytes;

    /// <summary>The memory of all transient queues.</summary>
    public MemoryBudget Memory => memory;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The number of writes that have failed. Writes do not overlap.</summary>
    public long Refusals { get; private set; }

    /// <summary>Call it at startup. It blocks.</summary>
    public void DeleteLeftovers()
    {
        foreach (string name in files.DirectoryExists(directory) ? files.ListFiles(directory) : [])
            files.DeleteFile(Path.Combine(directory, name));
    }

    /// <param name="held">What the same owner has on disk. It counts twice, so that other owners find space.</param>
    /// <returns>Null if there is not enough disk space, or the write failed.</returns>
    public Task<SpillFile?> WriteAsync(List<byte[]> batches, long held) => disk.RunAsync(() =>
    {
        SharedBuffer buffer = SharedBuffer.Rent(batches.Sum(each => each.Length));
        SpillFile? file = null;
        try
        {
            files.CreateDirectory(directory);
            long free = files.AvailableBytes(directory) - (files.TotalBytes(directory) / FreeDivisor);
            if (Bytes + held + (2L * buffer.Length) > free)
                return Refuse();
            for (int i = 0, at = 0; i < batches.Count; at += batches[i++].Length)
                batches[i].CopyTo(buffer.Span[at..]);
            file = new(Interlocked.Increment(ref _lastNumber), buffer.Length, Crc32C.Compute(buffer.Span));
            Interlocked.Add(ref _bytes, SizeOf(file));
            using IFile written = files.Open(PathOf(file), FileMode.CreateNew);
            written.Write(buffer.Span, 0);
            return file;
        }
        catch (IOException failure)
        {
            LogFailure(failure.Message);
            if (file is not null)
                Delete(file);
            return Refuse();
        }
        finally
        {
            buffer.Release();
        }
    });

    /// <returns>The content, which the caller must release; or else whether it is lost for good.</returns>
    public Task<(SharedBuffer? Content, bool IsLost)> ReadAsync(SpillFile file, string queue, long messages) =>
        disk.RunAsync(() => Read(file, queue, messages));

    public void Delete(SpillFile file)
    {
        file.TryEnd();
        _ = disk.RunAsync(() =>
        {
            try
            {
                if (files.FileExists(PathOf(file)))
                    files.DeleteFile(PathOf(file));
            }
            catch (IOException failure)
            {
                LogFailure(failure.Message);
            }

            return Interlocked.Add(ref _bytes, -SizeOf(file));
        });
    }

    private static long SizeOf(SpillFile file) => (file.Bytes + BlockBytes - 1L) / BlockBytes * BlockBytes;

    private (SharedBuffer?, bool) Read(SpillFile file, string queue, long messages)
    {
        SharedBuffer buffer = SharedBuffer.Rent(file.Bytes);
        bool isLost = true;
        try
        {
            if (files.FileExists(PathOf(file)))
            {
                using IFile stored = files.Open(PathOf(file), FileMode.Open);
                if (stored.Read(buffer.Span, 0) == file.Bytes && Crc32C.Compute(buffer.Span) == file.Checksum)
                    return (buffer, false);
            }
        }
        catch (IOException failure)
        {
            LogFailure(failure.Message);
            isLost = false;
        }

        buffer.Release();
        if (isLost && file.TryEnd())
            discards.AddLoss(queue, DiscardReason.Corrupt, messages, $"{directory} has a missing or corrupt file");
        return (null, isLost);
    }

    private SpillFile? Refuse()
    {
        Refusals++;
        return null;
    }

    private string PathOf(SpillFile file) => Path.Combine(directory, $"{file.Number}.spill");

    [LoggerMessage(LogLevel.Warning, "A file of a transient queue cannot be accessed: {Cause}")]
    private partial void LogFailure(string cause);
}
