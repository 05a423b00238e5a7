using Broker.Chaos.Clusters;
using Broker.Chaos.Runs;
using Xunit;

namespace Broker.Chaos.Tests.Runs;

public sealed class BrokerFolderTests : IDisposable
{
    private readonly string _report = Directory.CreateTempSubdirectory("report-").FullName;

    private string Brokers => Path.Combine(_report, "brokers");

    private string Config => Path.Combine(Brokers, "broker-1.json");

    public void Dispose() => Directory.Delete(_report, recursive: true);

    [Fact]
    public void A_folder_of_the_user_is_left_alone()
    {
        Directory.CreateDirectory(Brokers);
        File.WriteAllText(Config, "{}");
        File.WriteAllText(Path.Combine(_report, "verdict.json"), "");

        Assert.Throws<ClusterException>(() => BrokerFolder.Claim(Brokers));

        Assert.Equal("{}", File.ReadAllText(Config));
    }
}
