using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>The log messages about connections between brokers.</summary>
internal static partial class PeerLog
{
    [LoggerMessage(3001, LogLevel.Information, "Listening for peers on {Address}")]
    public static partial void Listening(this ILogger log, HostAndPort address);

    [LoggerMessage(3002, LogLevel.Information, "Connected to {Peer} at {Address}")]
    public static partial void Connected(this ILogger log, PeerIdentity peer, HostAndPort address);

    [LoggerMessage(3003, LogLevel.Information, "Lost the connection to {Peer}: {Reason}")]
    public static partial void Disconnected(this ILogger log, PeerIdentity peer, string reason);

    [LoggerMessage(3004, LogLevel.Warning, "Broker {Broker} is down: process {Process} exited")]
    public static partial void ProcessGone(this ILogger log, BrokerId broker, ProcessIncarnation process);

    [LoggerMessage(3005, LogLevel.Warning, "Rejected {Peer} at {Address}: {Reason}")]
    public static partial void Refused(this ILogger log, PeerIdentity peer, string address, string reason);

    [LoggerMessage(3006, LogLevel.Warning, "Rejected by broker {Broker} at {Address}: {Reason}")]
    public static partial void RefusedBy(this ILogger log, BrokerId broker, HostAndPort address, string reason);

    [LoggerMessage(3013, LogLevel.Warning, "No connection with broker {Broker} at {Address} yet: {Reason}")]
    public static partial void RefusedAtStart(this ILogger log, BrokerId broker, string address, string reason);

    [LoggerMessage(3007, LogLevel.Information, "Cannot reach broker {Broker} at {Address}: {Reason}")]
    public static partial void Unreachable(this ILogger log, BrokerId broker, HostAndPort address, string reason);

    [LoggerMessage(3008, LogLevel.Warning, "Closed the peer connection from {Address}: {Reason}")]
    public static partial void BadConnection(this ILogger log, string address, string reason);

    [LoggerMessage(3009, LogLevel.Error, "Failed to handle peer request {Method} from broker {Broker}")]
    public static partial void HandlerFailed(this ILogger log, PeerMethod method, BrokerId broker, Exception failure);

    [LoggerMessage(3010, LogLevel.Warning, "No response from broker {Broker} for {Silence}; reconnecting")]
    public static partial void Silent(this ILogger log, BrokerId broker, TimeSpan silence);

    [LoggerMessage(3011, LogLevel.Warning, "Cannot connect to broker {Broker}; relaying requests through broker {Via}")]
    public static partial void Relaying(this ILogger log, BrokerId broker, BrokerId via);

    [LoggerMessage(3012, LogLevel.Warning, "Ignored the response of broker {Broker} to request {Method}: {Reason}")]
    public static partial void MalformedResponse(this ILogger log, PeerMethod method, BrokerId broker, string reason);
}
