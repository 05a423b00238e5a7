using Broker.Cli.Output;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Xunit;

namespace Broker.Cli.Tests.Output;

public sealed class ConsoleLogsTests
{
    [Fact]
    public void A_message_and_its_exception_are_one_line_of_plain_text()
    {
        using ServiceProvider services = new ServiceCollection()
            .AddLogging(logging => ConsoleLogs.Add(logging, LogLevel.Trace)).BuildServiceProvider();
        string? format = services.GetRequiredService<IOptions<ConsoleLoggerOptions>>().Value.FormatterName;
        LogEntry<string> entry = new(LogLevel.Warning, "Group", 7, "a\e\nb", new IOException("c\r"), (text, _) => text);
        using var output = new StringWriter();

        services.GetServices<ConsoleFormatter>().Single(each => each.Name == format).Write(entry, null, output);

        Assert.EndsWith(@": Group[7] a\u001b\u000ab System.IO.IOException: c\u000d", output.ToString().TrimEnd());
    }
}
