using Broker.Cli.Output;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Dev;

/// <summary>The log of <c>broker dev</c>, without the warnings that every start and stop would cause.</summary>
/// <remarks>
/// The brokers start and stop together, so each reports the others as down. Each also warns that its listeners have no
/// authentication, which the command reports once.
/// </remarks>
internal sealed class DevLog(bool isVerbose, CancellationToken stop)
{
    private static readonly string[] Categories =
        ["Broker.Replication.PeerMesh", "Broker.Controller", "Broker.Security", "Broker.Http"];

    private volatile bool _isReady;

    public bool IsReady
    {
        get => _isReady;
        set => _isReady = value;
    }

    public void Configure(ILoggingBuilder logging)
    {
        ConsoleLogs.Add(logging, LogLevel.Trace);
        bool IsShown(LogLevel level) => level > LogLevel.Warning || (IsReady && !stop.IsCancellationRequested);
        foreach (string category in isVerbose ? [] : Categories)
            logging.AddFilter(category, IsShown);
    }
}
