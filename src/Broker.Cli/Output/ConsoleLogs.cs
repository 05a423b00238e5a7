using Broker.Server.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Broker.Cli.Output;

/// <summary>Logs on standard output: one timestamped line per message.</summary>
internal static class ConsoleLogs
{
    private const int MaxQueuedLines = 10_000;

    public static void Add(ILoggingBuilder logging, LogLevel level, LogFormat format = LogFormat.Text)
    {
        logging.SetMinimumLevel(level);
        logging.AddFilter("DotNext", LogLevel.Warning);
        logging.AddFilter("Microsoft", LogLevel.Warning);

        // Output can block on a hung disk or a stuck log collector. Waiting would stop whichever thread logs next.
        logging.Services.Configure<ConsoleLoggerOptions>(console =>
            (console.MaxQueueLength, console.QueueFullMode) = (MaxQueuedLines, ConsoleLoggerQueueFullMode.DropWrite));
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
        logging.Services.AddSingleton<ConsoleFormatter>(services => new PlainLogFormatter(services));
        logging.AddConsole(console => console.FormatterName = PlainLogFormatter.FormatName);
    }
}
