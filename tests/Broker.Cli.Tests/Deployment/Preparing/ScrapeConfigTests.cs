using Broker.Workflows.Deployment.Preparing;
using Xunit;
using static Broker.Cli.Tests.Deployment.PreparedCluster;

namespace Broker.Cli.Tests.Deployment.Preparing;

public sealed class ScrapeConfigTests : IDisposable
{
    private readonly PreparedCluster _prod = new();

    public void Dispose() => _prod.Dispose();

    [Fact]
    public void It_lists_every_host_and_changes_only_with_them()
    {
        Assert.True(ScrapeConfig.Write(_prod.Path, "prod", _prod.Apply(Hosts("a", "b", "2001:db8::1"))));
        Assert.False(ScrapeConfig.Write(_prod.Path, "prod", _prod.Apply(Hosts())));
        Assert.True(ScrapeConfig.Write(_prod.Path, "prod", _prod.Apply(Hosts("d"))));

        string config = File.ReadAllText($"{_prod.Path}/prometheus.yml");
        Assert.Contains("""targets: ["a:8080", "b:8080", "[2001:db8::1]:8080", "d:8080"]""", config);
        Assert.Contains("job_name: \"broker-prod\"", config);
    }

    [Fact]
    public void A_directory_without_the_login_gains_it_and_a_lost_password_is_recovered()
    {
        string[] hosts = ["a", "b", "c"];
        _prod.Apply(Hosts(hosts));
        foreach (string file in Directory.GetFiles(_prod.Path, "metrics.password", SearchOption.AllDirectories))
            File.Delete(file);
        foreach (string host in hosts)
        {
            var settings = _prod.SettingsOf(host);
            settings.Set("metrics.password.file", null);
            File.WriteAllBytes($"{_prod.Path}/{host}/broker.json", settings.ToBytes());
        }

        ClusterDirectory cluster = _prod.Apply(Hosts());

        string password = File.ReadAllText($"{_prod.Path}/metrics.password");
        Assert.All(cluster.Hosts, host => Assert.Equal(
            ("/etc/broker/metrics.password", password, true),
            (host.Settings["metrics.password.file"], File.ReadAllText($"{_prod.Path}/{host.Name}/metrics.password"),
                host.HasChanged)));
        File.Delete($"{_prod.Path}/metrics.password");
        Assert.DoesNotContain(_prod.Apply(Hosts()).Hosts, host => host.HasChanged);
        Assert.Equal(password, File.ReadAllText($"{_prod.Path}/metrics.password"));
    }
}
