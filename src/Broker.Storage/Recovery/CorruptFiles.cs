namespace Broker.Storage;

/// <summary>Moves or copies corrupt files to the log's damaged/ directory, where they are kept as evidence.</summary>
internal sealed class CorruptFiles(IFileSystem fileSystem, OpenFiles open, string directory)
{
    public const string DirectoryName = "damaged";

    private readonly List<string> _names = [];

    public IReadOnlyList<string> Names => _names;

    public void Move(string name)
    {
        string target = Target(name);
        string index = Path.Combine(directory, Path.ChangeExtension(name, Segment.IndexSuffix));
        open.Forget(Path.Combine(directory, name));
        open.Forget(index);
        fileSystem.Rename(Path.Combine(directory, name), target);
        if (fileSystem.FileExists(index))
            fileSystem.DeleteFile(index);
        fileSystem.FlushDirectory(Path.GetDirectoryName(target)!);
        fileSystem.FlushDirectory(directory);
    }

    public void Copy(string name)
    {
        string target = Target(name);
        DirectoryContents.CopyFile(fileSystem, Path.Combine(directory, name), target);
        fileSystem.FlushDirectory(Path.GetDirectoryName(target)!);
    }

    private string Target(string name)
    {
        string aside = Path.Combine(directory, DirectoryName);
        if (!fileSystem.DirectoryExists(aside))
        {
            fileSystem.CreateDirectory(aside);
            fileSystem.FlushDirectory(directory);
        }

        string target = Path.Combine(aside, name);
        for (int i = 2; fileSystem.FileExists(target); i++)
            target = Path.Combine(aside, $"{name}.{i}");
        _names.Add(Path.GetFileName(target));
        return target;
    }
}
