using System.Text;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>
/// The cluster that an installation has joined, in a file outside its data volume. An empty data directory looks the
/// same on a new host as on one whose volume is missing, and only the new host may bootstrap a cluster.
/// </summary>
internal sealed partial class RememberedCluster
{
    private const int MaxBytes = 256;

    private readonly IFileSystem _files;
    private readonly string? _path;
    private readonly ILogger _logger;
    private volatile string? _obstacle;

    /// <exception cref="DataDirectoryException">The data directory is empty, and the file is invalid.</exception>
    public RememberedCluster(DataDirectory directory, BrokerEnvironment environment, ILogger logger)
    {
        (_files, _path, _logger) = (environment.Files, environment.ClusterFile, logger);
        if (_path is null || !directory.Cluster.IsEmpty || !_files.FileExists(_path))
            return;

        string remedy = "If the data volume is not mounted, mount it and restart the broker. If all disks are lost, "
            + $"run 'broker restore'. To bootstrap a new, empty cluster instead, delete {_path} on every host, and "
            + "restart the brokers";
        Awaited = Read(_path) ?? throw new DataDirectoryException(
            $"{directory.Root} has no data, and {_path} does not name the cluster that this host was in. {remedy}.");
        _obstacle = $"{directory.Root} has no data, but this host was in cluster {Awaited}, and waits for it. {remedy}";
        LogWaiting(logger, _obstacle);
    }

    /// <summary>The remembered cluster, if the data directory had none at the start; otherwise empty.</summary>
    public ClusterId Awaited { get; }

    /// <summary>Null unless the broker still waits for the <see cref="Awaited"/> cluster. Any thread.</summary>
    public string? Obstacle => _obstacle;

    /// <summary>DISK. Call it before the broker serves clients. A restore or recovery has changed the id.</summary>
    public void Record(ClusterId joined)
    {
        _obstacle = null;
        try
        {
            if (_path is not null && !(_files.FileExists(_path) && Read(_path) == joined))
                DurableFile.Replace(_files, _path, Encoding.ASCII.GetBytes($"{joined}\n"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The broker has its data, so a read-only or full system disk must not stop it.
            LogNotRecorded(_logger, _path!, failure.Message);
        }
    }

    private ClusterId? Read(string path)
    {
        using IFile file = _files.Open(path, FileMode.Open);
        byte[] bytes = new byte[Math.Min(file.Length, MaxBytes)];
        string text = Encoding.ASCII.GetString(bytes, 0, file.Read(bytes, 0)).Trim();
        return ClusterId.TryParse(text, out ClusterId id) && !id.IsEmpty ? id : null;
    }

    [LoggerMessage(2324, LogLevel.Warning, "{Obstacle}.")]
    private static partial void LogWaiting(ILogger logger, string obstacle);

    [LoggerMessage(2325, LogLevel.Error,
        "Cannot record the cluster id in {Path}: {Cause}. Without its data volume, this host could bootstrap a new "
        + "cluster. Let the broker write to that directory, also in the unit's ReadWritePaths")]
    private static partial void LogNotRecorded(ILogger logger, string path, string cause);
}
