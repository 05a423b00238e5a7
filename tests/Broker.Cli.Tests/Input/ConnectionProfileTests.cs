using Broker.Cli.Commands;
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

    [Theory]
    [InlineData("prod")]
    [InlineData("prod.eu")]
    [InlineData("v1.2.properties")]
    public void A_profiles_name_may_contain_dots(string name)
    {
        DirectoryInfo home = Directory.CreateTempSubdirectory("profiles-");
        try
        {
            string file = Path.Combine(home.CreateSubdirectory("broker").FullName, name + ".properties");
            UsageException missing = Assert.Throws<UsageException>(() => ConnectionProfile.Open(name, home.FullName));
            Assert.Contains(file, missing.Message);

            File.WriteAllText(file, "bootstrap.servers=eu:9092");

            Assert.Equal("eu:9092", ConnectionProfile.Open(name, home.FullName).BootstrapServers);
        }
        finally
        {
            home.Delete(recursive: true);
        }
    }
}
