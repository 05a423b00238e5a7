using Broker.Cli.Input;
using Xunit;

namespace Broker.Cli.Tests.Input;

public sealed class ConnectionProfileTests
{
    [Theory]
    [InlineData("30000", 30)]
    [InlineData("", 5)]
    [InlineData("0", 5)]
    [InlineData("30s", 5)]
    public void A_valid_setup_timeout_replaces_the_default(string value, int seconds)
    {
        ConnectionProfile profile = new("test.properties", new()
        {
            ["bootstrap.servers"] = "localhost:9092",
            ["socket.connection.setup.timeout.ms"] = value,
        });

        Assert.Equal(TimeSpan.FromSeconds(seconds), profile.Connect("localhost:9092").ConnectTimeout);
    }
}
