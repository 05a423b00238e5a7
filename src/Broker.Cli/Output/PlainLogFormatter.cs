using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Broker.Cli.Output;

/// <summary>The simple console format, with each message and its exception as <see cref="PlainText"/>.</summary>
internal sealed class PlainLogFormatter(IServiceProvider services) : ConsoleFormatter(FormatName)
{
    public const string FormatName = "plain";

    // Resolved late, because this is one of the formatters.
    private ConsoleFormatter Simple =>
        field ??= services.GetServices<ConsoleFormatter>().First(each => each.Name == ConsoleFormatterNames.Simple);

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        string message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        if (logEntry.Exception is { } exception)
            message += $" {exception}".Replace(Environment.NewLine, " ", StringComparison.Ordinal);
        LogEntry<string> plain = new(
            logEntry.LogLevel, logEntry.Category, logEntry.EventId, PlainText.Line(message), null, (text, _) => text);
        Simple.Write(plain, scopeProvider, textWriter);
    }
}
