using System.Globalization;

namespace Broker.Storage;

/// <summary>Moves directories that must no longer be used to a place where they are kept for inspection.</summary>
internal static class KeptDirectories
{
    /// <summary>
    /// Moves a directory to damaged/NAME-NUMBER in its parent, and returns that path. Durable on return.
    /// </summary>
    public static string MoveDamaged(IFileSystem files, string path) => Move(
        files,
        path,
        Path.Combine(Path.GetDirectoryName(path)!, "damaged"),
        number => $"{Path.GetFileName(path)}-{number}");

    internal static string Move(
        IFileSystem files, string path, string into, Func<int, FormattableString> nameOf)
    {
        Make(files, into);
        int number = files.ListDirectories(into).Count;
        string kept;
        do
            kept = Path.Combine(into, nameOf(number++).ToString(CultureInfo.InvariantCulture));
        while (files.DirectoryExists(kept));

        if (Path.GetDirectoryName(into) == path)
        {
            MoveEntries(files, path, kept);
        }
        else if (files.IsLinkOrMount(path) || files.IsLinkOrMount(into))
        {
            // A rename cannot cross file systems or move a mount point.
            DirectoryContents.Copy(files, path, kept);
            DirectoryContents.Delete(files, path);
        }
        else
        {
            files.Rename(path, kept);
        }

        files.FlushDirectory(into);
        files.FlushDirectory(Path.GetDirectoryName(path)!);
        return kept;
    }

    /// <summary>Creates a directory and its missing parents, durably.</summary>
    internal static void Make(IFileSystem files, string path)
    {
        if (files.DirectoryExists(path) || Path.GetDirectoryName(path) is not { Length: > 0 } parent)
            return;

        Make(files, parent);
        files.CreateDirectory(path);
        files.FlushDirectory(parent);
    }

    private static void MoveEntries(IFileSystem files, string from, string to)
    {
        Make(files, to);
        foreach (string name in DirectoryContents.OwnEntries(files, from))
            files.Rename(Path.Combine(from, name), Path.Combine(to, name));
        files.FlushDirectory(to);
        files.FlushDirectory(from);
    }
}
