using Broker.Protocol.Input;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Setup;

/// <summary>Reads the setup file that a command line names.</summary>
internal static class SetupInput
{
    /// <param name="path">A file, or - for standard input.</param>
    public static SetupFile Load(string path)
    {
        try
        {
            return SetupFile.Parse(SetupFile.NameOf(path), ReadText(path));
        }
        catch (OutOfMemoryException)
        {
            throw new UsageException(HeapCheck.OfProcess().Explain(SetupFile.NameOf(path)));
        }
    }

    /// <inheritdoc cref="Load"/>
    public static string ReadText(string path)
    {
        if (Directory.Exists(path))
            throw new UsageException($"{path} is a directory; name a setup file in it");
        if (path != "-" && !File.Exists(path))
            throw new UsageException($"{path}: no such file; `broker export` prints one to start from");
        using Stream input = path == "-" ? Console.OpenStandardInput() : File.OpenRead(path);
        byte[] bytes = SmallFile.Read(input, SetupFile.MaxBytes)
            ?? throw new UsageException($"{SetupFile.NameOf(path)} exceeds {SetupFile.MaxBytes >> 20} MiB; split it");
        return InputText.Decode(bytes, SetupFile.NameOf(path));
    }
}
