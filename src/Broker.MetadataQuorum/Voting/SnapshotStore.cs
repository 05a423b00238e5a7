using System.Buffers.Binary;
using System.Globalization;
using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>Snapshots of the image, one file each, named by index. Only the newest is loaded.</summary>
internal sealed class SnapshotStore(IFileSystem files, string directory)
{
    private const string Prefix = "snapshot-";
    private const int HeaderSize = 2 * sizeof(long);

    public void Save(SnapshotEntry snapshot)
    {
        byte[] content = new byte[HeaderSize + snapshot.Image.Length];
        BinaryPrimitives.WriteInt64LittleEndian(content, snapshot.Index);
        BinaryPrimitives.WriteInt64LittleEndian(content.AsSpan(sizeof(long)), snapshot.Term);
        snapshot.Image.Span.CopyTo(content.AsSpan(HeaderSize));
        try
        {
            SealedFile.Replace(files, PathOf(snapshot.Index), content);
        }
        catch (StorageFullException)
        {
            DeleteDrafts();
            throw;
        }
    }

    /// <exception cref="MetadataLogDamagedException">
    /// The newest snapshot is corrupt. An older one is no substitute, since the log may not reach back to it.
    /// </exception>
    public SnapshotEntry? LoadNewest()
    {
        DeleteDrafts();
        return ReadNewest();
    }

    /// <summary>Like <see cref="LoadNewest"/>, but changes no file.</summary>
    public SnapshotEntry? ReadNewest()
    {
        string? newest = Names().LastOrDefault();
        if (newest is null)
        {
            return null;
        }

        byte[] content = SealedFile.Read(files, Path.Combine(directory, newest))!;
        return new SnapshotEntry(
            BinaryPrimitives.ReadInt64LittleEndian(content),
            BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(sizeof(long))),
            content[HeaderSize..]);
    }

    public void DeleteBefore(long index)
    {
        foreach (string name in Names())
        {
            if (long.Parse(name.AsSpan(Prefix.Length), CultureInfo.InvariantCulture) < index)
            {
                files.DeleteFile(Path.Combine(directory, name));
            }
        }
    }

    // A crash during a save leaves a temporary file, which nothing refers to.
    private void DeleteDrafts()
    {
        foreach (string name in files.ListFiles(directory).Where(name =>
            name.StartsWith(Prefix, StringComparison.Ordinal)
            && name.EndsWith(DurableFile.DraftSuffix, StringComparison.Ordinal)))
        {
            files.DeleteFile(Path.Combine(directory, name));
        }
    }

    // Indexes in names are zero-padded, so ordinal order is index order.
    private IEnumerable<string> Names() => files.ListFiles(directory).Where(name =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
        && name.AsSpan(Prefix.Length).IndexOfAnyExceptInRange('0', '9') < 0);

    private string PathOf(long index) =>
        Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"{Prefix}{index:D20}"));
}
