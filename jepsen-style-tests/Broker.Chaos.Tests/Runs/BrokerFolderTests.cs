using Broker.Chaos.Clusters;
using Broker.Chaos.Runs;
using Xunit;

namespace Broker.Chaos.Tests.Runs;

public sealed class BrokerFolderTests : IDisposable
{
    private const string OlderConfig = """{ "log.scrub.interval.ms": 1000, "broker.id": 1 }""";

    private readonly string _report = Directory.CreateTempSubdirectory("report-").FullName;

    private string Brokers => Path.Combine(_report, "brokers");

    private string Config => Path.Combine(Brokers, "broker-1.json");

    public void Dispose() => Directory.Delete(_report, recursive: true);

    [Fact]
    public void The_folder_of_an_older_release_is_reused()
    {
        Fill(OlderConfig, "verdict.json");

        BrokerFolder.Claim(Brokers).Dispose();

        Assert.False(File.Exists(Config));
    }

    [Theory]
    [InlineData(OlderConfig, "notes.txt")]
    [InlineData("""{ "broker.id": 1 }""", "verdict.json")]
    public void A_folder_of_the_user_is_left_alone(string config, string sibling)
    {
        Fill(config, sibling);

        Assert.Throws<ClusterException>(() => BrokerFolder.Claim(Brokers));

        Assert.Equal(config, File.ReadAllText(Config));
    }

    private void Fill(string config, string sibling)
    {
        Directory.CreateDirectory(Brokers);
        File.WriteAllText(Config, config);
        File.WriteAllText(Path.Combine(_report, sibling), "");
    }
}
