using Broker.Server.Configuration;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Output;

/// <summary>Logs on standard output: one timestamped line per message.</summary>
internal static class ConsoleLogs
{
    public static void Add(ILoggingBuilder logging, LogLevel level, LogFormat format = LogFormat.Text)
    {
        logging.SetMinimumLevel(level);
        logging.AddFilter("DotNext", LogLevel.Warning);
        logging.AddFilter("Microsoft", LogLevel.Warning);
        if (format == LogFormat.Json)
        {
            logging.AddJsonConsole(console =>
            {
                console.UseUtcTimestamp = true;
                console.TimestampFormat = "O";
            });
            return;
        }

        logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "yyyy-MM-dd HH:mm:ss.fff ";
        });
    }
}
