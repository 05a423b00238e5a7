using System.Diagnostics;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging;

namespace Broker.Aspire.Hosting;

/// <summary>
/// The data directory of one run. A lock file beside it shows that it is in use, so that the next run can delete the
/// data of an app host that was killed.
/// </summary>
internal sealed partial class TemporaryData : IDisposable
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(10);

    private readonly DistributedApplicationModel _model;
    private readonly ResourceNotificationService _notifications;
    private readonly ILogger _log;
    private readonly FileStream _lock;

    public TemporaryData(
        IAspireStore store,
        DistributedApplicationModel model,
        ResourceNotificationService notifications,
        ILogger<TemporaryData> log)
    {
        (_model, _notifications, _log) = (model, notifications, log);
        string runs = Directory.CreateDirectory(Path.Combine(store.BasePath, "broker")).FullName;
        Array.ForEach(Directory.GetDirectories(runs), DeleteIfUnused);
        Root = Path.Combine(runs, Path.GetRandomFileName());
        _lock = Lock(Root);
    }

    public string Root { get; }

    public void Dispose()
    {
        // The app host does not wait for the orchestrator to stop the brokers.
        foreach (BrokerResource broker in _model.Resources.OfType<BrokerResource>())
        {
            using Process? process = BrokerProcess.Find(_notifications, broker.Name);
            process?.WaitForExit(ExitTimeout);
        }

        _lock.Dispose();
        DeleteIfUnused(Root);
    }

    private static FileStream Lock(string run) =>
        new($"{run}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);

    private void DeleteIfUnused(string run)
    {
        try
        {
            using FileStream held = Lock(run);
            Directory.Delete(run, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogKept(_log, run, e.Message);
        }
    }

    [LoggerMessage(LogLevel.Debug, "{Directory} is left for the next run to delete: {Cause}")]
    private static partial void LogKept(ILogger log, string directory, string cause);
}
