using Microsoft.Extensions.Logging;

namespace Broker.Server.Services.Configs;

internal static partial class ConfigLog
{
    [LoggerMessage(2389, LogLevel.Warning, "The dynamic config {Key} is stored, but has no effect.")]
    public static partial void HasNoEffect(ILogger logger, string key);
}
