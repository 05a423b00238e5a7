using Broker.Protocol.Admin.Health;
using Broker.Server.Configuration;
using Broker.Workflows.Deployment.Installing;

namespace Broker.Workflows.Deployment;

/// <summary>The files of <c>broker serve</c>. Create it at the start, when it records their sizes and times.</summary>
internal sealed class StartFiles : IStartFiles
{
    private readonly Func<BrokerOptions> _load;
    private readonly string? _directory;
    private readonly string _executable;
    private readonly Dictionary<string, (long, DateTime)?> _started;

    /// <param name="config">The full path of the configuration file; null if there is none.</param>
    /// <param name="load">Loads the configuration as at the start.</param>
    public StartFiles(BrokerOptions running, string? config, Func<BrokerOptions> load, string executable)
    {
        // A pipe can be read only once.
        _load = config is null || VersionOf(config) is ( > 0, _) ? load : () => running;
        (_directory, _executable) = (Path.GetDirectoryName(config), executable);
        IEnumerable<string> named = running.Given.Values.Where(value => _directory is not null
            && Path.GetDirectoryName(value) == _directory && File.Exists(value)
            && Path.GetFileName(value) is not (Bundle.Keystore or Bundle.Authority));
        string[] units = _directory == Bundle.Target ? [InstallPlan.OwnUnit, InstallPlan.PathsUnit] : [];
        _started = units.Prepend(executable).Union(ReadBundle() is null ? [] : named)
            .ToDictionary(path => path, VersionOf);
    }

    public bool IsExecutableReplaced => HasChanged(_executable);

    public Task<T> RunAsync<T>(Func<T> read) =>
        Task.Factory.StartNew(read, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public BrokerOptions LoadOptions() => _load();

    public IEnumerable<string> FindChanged() => _started.Keys.Where(HasChanged);

    public InstalledBundle? ReadBundle()
    {
        try
        {
            return _directory is not null && BundleStamp.Read(_directory) is { } stamp
                ? new(stamp.Deployment, stamp.Revision, stamp.Digest)
                : null;
        }
        catch (Exception e) when (e is UsageException or IOException or UnauthorizedAccessException)
        {
            // The broker does not need the file, and installing the bundle again replaces it or names the fault.
            return null;
        }
    }

    private bool HasChanged(string path) => VersionOf(path) != _started[path];

    /// <summary>Null if the file is missing or hidden from this user.</summary>
    private static (long, DateTime)? VersionOf(string path)
    {
        try
        {
            FileInfo file = new(File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path);
            return (file.Length, file.LastWriteTimeUtc);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
