using System.Globalization;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>
/// An empty file beside a log that a recovery took from an incomplete backup. Its name has the log's end, so it counts
/// only until the log changes.
/// </summary>
internal static class GapMark
{
    /// <summary>Durable on return.</summary>
    public static void Write(IFileSystem files, DataDirectory directory, PartitionLog log)
    {
        files.Open(PathOf(directory, log), FileMode.OpenOrCreate).Dispose();
        files.FlushDirectory(directory.PartitionPath(log.Group));
    }

    public static string PathOf(DataDirectory directory, PartitionLog log) => Path.Combine(
        directory.PartitionPath(log.Group),
        string.Create(CultureInfo.InvariantCulture, $"gaps-{log.LastTerm.Value}-{log.LastIndex.Value}"));
}
