using Broker.Server.Configuration;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

internal static partial class ResourceLog
{
    /// <summary>Logs the settings that resource limits changed, and the thread counts.</summary>
    public static void Report(ILogger logger, BrokerOptions configured, BrokerOptions effective)
    {
        (long heap, int descriptors) = effective.Resources;
        if (effective.Derived is { Count: > 0 } derived)
        {
            string settings = string.Join(", ", derived.Select(setting => $"{setting.Key}={setting.Value}"));
            DefaultsLowered(logger, heap >> 20, descriptors, settings);
        }

        (int network, int groupLoops, int diskLoops, int read, int decompression, int compaction, _, _) =
            effective.Threads;
        Threads(logger, network, groupLoops, diskLoops, read, decompression, compaction);

        int allowed = effective.Connections.MaxConnections;
        if (configured.Given.ContainsKey(Settings.Connections.Key) && allowed < configured.Connections.MaxConnections)
            ConnectionsCapped(logger, configured.Connections.MaxConnections, descriptors, allowed);
    }

    [LoggerMessage(2380, LogLevel.Information,
        "Defaults for a heap of {HeapMiB} MiB and {Descriptors} file descriptors: {Settings}.")]
    private static partial void DefaultsLowered(ILogger logger, long heapMiB, int descriptors, string settings);

    [LoggerMessage(2379, LogLevel.Information,
        "Threads: num.network.threads={Network}, num.group.loops={GroupLoops}, disk loops: {DiskLoops}, "
        + "disk reads: {Read}, num.decompression.threads={Decompression}, log.cleaner.threads={Compaction}.")]
    private static partial void Threads(
        ILogger logger, int network, int groupLoops, int diskLoops, int read, int decompression, int compaction);

    [LoggerMessage(2381, LogLevel.Warning,
        "max.connections is {Configured}, but {Descriptors} file descriptors allow only {Allowed} clients. "
        + "Raise the limit (ulimit -n, or LimitNOFILE for systemd).")]
    private static partial void ConnectionsCapped(ILogger logger, int configured, int descriptors, int allowed);
}
