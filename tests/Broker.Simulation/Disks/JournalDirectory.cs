using System.Globalization;
using Broker.Model;
using Broker.Storage;

namespace Broker.Simulation.Disks;

/// <summary>Stands in for a data directory without meta.json. The file count is the name of an empty file.</summary>
internal sealed class JournalDirectory(IFileSystem files, string root, Incarnation id, Func<PartitionId, string> pathOf)
    : IJournalDirectory
{
    private const string Prefix = "journal-files-";

    public string Root => root;

    public Incarnation First => id;

    public int JournalFiles { get; private set; } = ReadCount(files, root);

    public void SetJournalFiles(int count)
    {
        if (count == JournalFiles)
            return;

        if (JournalFiles > 0)
            files.DeleteFile($"{root}/{Prefix}{JournalFiles}");
        if (count > 0)
            files.Open($"{root}/{Prefix}{count}", FileMode.CreateNew).Dispose();
        files.FlushDirectory(root);
        JournalFiles = count;
    }

    public string PartitionPath(PartitionId id) => pathOf(id);

    private static int ReadCount(IFileSystem files, string root)
    {
        files.FlushDirectory(root);
        return files.ListFiles(root).Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(name => int.Parse(name.AsSpan(Prefix.Length), CultureInfo.InvariantCulture)).SingleOrDefault();
    }
}
