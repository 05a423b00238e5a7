using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Runs;

/// <summary>The folder for the configuration, logs and data of a run's brokers.</summary>
internal static class BrokerFolder
{
    private const string Marker = ".chaos";

    /// <summary>Creates the folder, or empties that of an earlier run, and locks it against other runs.</summary>
    /// <exception cref="ClusterException">The folder has other contents, or is in use.</exception>
    public static IDisposable Claim(string folder)
    {
        string marker = Path.Combine(folder, Marker);
        if (Directory.Exists(folder) && !File.Exists(marker) && Directory.EnumerateFileSystemEntries(folder).Any())
            throw new ClusterException($"{folder} is not from a chaos run; choose another --report folder");

        Directory.CreateDirectory(folder);
        FileStream claim;
        try
        {
            claim = new FileStream(marker, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException locked) when (File.Exists(marker))
        {
            throw new ClusterException($"another run is using {folder}; choose another --report folder", locked);
        }

        Delete(folder, keeps: _ => false);
        return claim;
    }

    /// <summary>Deletes everything except the logs and configuration files.</summary>
    public static void KeepLogs(string folder) => Delete(folder, file => Path.GetExtension(file) is ".log" or ".json");

    private static void Delete(string folder, Func<string, bool> keeps)
    {
        foreach (string data in Directory.GetDirectories(folder))
            Directory.Delete(data, recursive: true);
        foreach (string file in Directory.GetFiles(folder).Where(file => Path.GetFileName(file) != Marker))
        {
            if (!keeps(file))
                File.Delete(file);
        }
    }
}
