using Broker.Server.Configuration.Live;
using Broker.Server.Tests.Node;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Broker.Server.Tests.Configuration.Live;

public sealed class LoggerLevelsTests
{
    [Fact]
    public void A_change_applies_to_existing_loggers_below_that_name_on_that_broker()
    {
        using var sink = new EventLog();
        using var host = new LoggerLevels(sink, LogLevel.Warning);
        using var levels = LoggerLevels.ForBroker(host);
        ILogger[] loggers = [levels.CreateLogger("A.B.C"), levels.CreateLogger("A.BC"), host.CreateLogger("A.B.C")];

        levels.Set("A.B", LogLevel.Information);
        foreach ((int id, ILogger logger) in loggers.Index())
            logger.Log(LogLevel.Information, id, "text", null, (text, _) => text);

        Assert.Equal((1, 0, 0), (sink.Count(0), sink.Count(1), sink.Count(2)));
    }
}
