using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Network;

internal static partial class NetworkLog
{
    [LoggerMessage(1001, LogLevel.Information, "Listener {Name} accepts Kafka clients on {Address}.")]
    public static partial void Listening(ILogger logger, string name, HostAndPort address);

    [LoggerMessage(1002, LogLevel.Warning, "Closed the connection from {Address}: {Reason}")]
    public static partial void Closed(ILogger logger, string address, string reason);

    [LoggerMessage(1003, LogLevel.Debug, "The connection from {Address} ended: {Reason}")]
    public static partial void Ended(ILogger logger, string address, string reason);

    [LoggerMessage(1004, LogLevel.Error, "Failed to handle API {Key} for {Address}; closing the connection.")]
    public static partial void RequestFailed(ILogger logger, short key, string address, Exception failure);

    [LoggerMessage(1005, LogLevel.Warning,
        "Rejected a connection from {Address}: {Count} are open {Where}, the limit set by {Key}.")]
    public static partial void Refused(ILogger logger, string address, int count, string where, string key);

    [LoggerMessage(1006, LogLevel.Warning, "Listener {Name} could not accept a connection: {Reason}")]
    public static partial void AcceptFailed(ILogger logger, string name, string reason);

    [LoggerMessage(1008, LogLevel.Warning,
        "max.connections.per.ip.overrides has no effect for {Hosts}: list IP addresses instead of host names.")]
    public static partial void HostNamesIgnored(ILogger logger, string hosts);

    [LoggerMessage(1007, LogLevel.Error, "Closing the connection from {Address} after an internal error.")]
    public static partial void Failed(ILogger logger, string address, Exception failure);
}
