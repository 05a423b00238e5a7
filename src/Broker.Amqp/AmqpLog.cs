using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Amqp;

internal static partial class AmqpLog
{
    [LoggerMessage(LogLevel.Information, "Listener amqp accepts AMQP 1.0 and 0-9-1 clients on {Address}.")]
    public static partial void Listening(ILogger logger, HostAndPort address);

    [LoggerMessage(LogLevel.Warning, "Closed the AMQP connection from {Address}: {Reason}")]
    public static partial void Closed(ILogger logger, string address, string reason);

    [LoggerMessage(LogLevel.Information, "Detached an AMQP link from {Address}: {Reason}")]
    public static partial void Detached(ILogger logger, string address, string reason);

    [LoggerMessage(LogLevel.Information, "Closed an AMQP channel from {Address}: {Reason}")]
    public static partial void ChannelClosed(ILogger logger, string address, string reason);

    [LoggerMessage(LogLevel.Error, "Failed to serve the AMQP connection from {Address}; closing it.")]
    public static partial void Failed(ILogger logger, string address, Exception failure);
}
