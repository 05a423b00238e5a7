using Broker.Client.Health;
using Broker.Protocol.Admin.Health;
using Broker.Workflows.Deployment.Status;
using Xunit;
using static Broker.Cli.Tests.Deployment.PreparedCluster;

namespace Broker.Cli.Tests.Deployment.Status;

public sealed class FleetStatusTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    private readonly PreparedCluster _prod = new();
    private readonly List<ObservedHost> _hosts;
    private readonly List<BrokerLink> _links;

    public FleetStatusTests()
    {
        _prod.Apply(Hosts("a", "b", "c"));
        _hosts = [.. PreparedBundle.ReadAll(_prod.Path).Select(Installed)];
        _links = [.. from a in _hosts from b in _hosts where a != b select new BrokerLink(a.Id, b.Id, true)];
    }

    public void Dispose() => _prod.Dispose();

    [Fact]
    public void A_renewal_that_missed_a_host_is_left_to_do()
    {
        Assert.Empty(Status().Tasks);
        _prod.Apply(Hosts() with { Renews = true });
        PreparedBundle[] renewed = PreparedBundle.ReadAll(_prod.Path);
        (_hosts[0], _hosts[2]) = (Installed(renewed[0]), Installed(renewed[2]));

        Assert.Equal([$"broker 2 on b: its bundle is outdated. Install {_prod.Path}/b there"], Status().Tasks);
        Assert.Equal(
            [BundleState.Current, BundleState.Outdated, BundleState.Current], Status().Hosts.Select(e => e.Bundle));
    }

    [Theory]
    [InlineData("could not be observed: it is down")]
    [InlineData("does not report its files")]
    [InlineData("different releases")]
    [InlineData("needs a restart for amqp.bind")]
    [InlineData("could not start again")]
    [InlineData("expires at 1970-01-14")]
    [InlineData("it has no bundle")]
    [InlineData("another cluster")]
    [InlineData("is newer than")]
    public void Each_difference_of_a_host_is_one_task(string task)
    {
        (ObservedHost host, StartReport report) = (_hosts[1], _hosts[1].Report!);
        _hosts[1] = task switch
        {
            "could not be observed: it is down" => new(host.Id, host.Host, "it is down"),
            "does not report its files" => host with { Report = null },
            "different releases" => host with { Release = "2.1.0" },
            _ => host with { Report = Changed() },
        };

        Assert.Contains(task, Assert.Single(Status().Tasks));

        StartReport Changed() => task switch
        {
            "needs a restart for amqp.bind" => report with { Changes = ["amqp.bind"] },
            "could not start again" => report with { Obstacles = [task] },
            "expires at 1970-01-14" => report with { CertificateExpiry = Now.AddDays(13) },
            "it has no bundle" => report with { Bundle = null },
            "another cluster" => report with { Bundle = report.Bundle! with { Deployment = "other" } },
            _ => report with { Bundle = report.Bundle! with { Revision = 9 } },
        };
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_link_that_is_down_or_unreported_shows_at_both_ends(bool isReported)
    {
        _links.RemoveAll(link => (link.From.Value, link.To.Value) == (1, 3));
        if (isReported)
            _links.Add(new(new(1), new(3), false));

        Assert.StartsWith("broker 3 on c: it has no connection from broker 1.", Assert.Single(Status().Tasks));
        Assert.Equal(
            ["3/", "/", "/1"],
            Status().Hosts.Select(host => $"{string.Join(',', host.Outbound)}/{string.Join(',', host.Inbound)}"));
    }

    [Fact]
    public void A_prepared_host_is_missing_until_it_joins_or_is_marked_as_removed()
    {
        _prod.Apply(Hosts("d"));
        Assert.StartsWith("broker 4 on d: it has not joined the cluster", Assert.Single(Status().Tasks));

        File.WriteAllText($"{_prod.Path}/d/.removed", "");
        Assert.Empty(Status().Tasks);
    }

    [Fact]
    public void An_edited_or_missing_bundle_is_left_to_do()
    {
        Edit($"{_prod.Path}/a/broker.json", "{", """{ "log.retention.ms": -1,""");
        Directory.Delete($"{_prod.Path}/c", recursive: true);

        Assert.Collection(
            Status().Tasks,
            task => Assert.Contains("/a was edited", task),
            task => Assert.StartsWith("broker 3 on c: the directory has no bundle", task));
    }

    [Fact]
    public void What_could_not_be_listed_or_compared_is_left_to_do()
    {
        Assert.Contains("not compared", Assert.Single(new FleetStatus(new(_hosts, _links, []), null, Now).Tasks));

        ObservedHost[] byHand = [.. _hosts.Select(host => host with { Report = new([], []) })];
        Assert.Empty(new FleetStatus(new(byHand, _links, []), null, Now).Tasks);
        Assert.Equal(["no quorum"], new FleetStatus(new(byHand, _links, ["no quorum"]), null, Now).Tasks);
    }

    private static ObservedHost Installed(PreparedBundle bundle) => new(
        bundle.Id, bundle.Host, null, "2.0.0",
        new([], [])
        {
            Bundle = new(bundle.Stamp!.Deployment, bundle.Stamp.Revision, bundle.Stamp.Digest),
            CertificateExpiry = Now.AddDays(15),
        });

    private FleetStatus Status() => new(new(_hosts, _links, []), PreparedBundle.ReadAll(_prod.Path), Now);
}
