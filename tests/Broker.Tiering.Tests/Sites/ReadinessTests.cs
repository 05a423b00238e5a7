using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Sites;

namespace Broker.Tiering.Tests.Sites;

public sealed class ReadinessTests
{
    private const string Login = "listener.security.protocol.map=client:SASL_PLAINTEXT";
    private const string Bootstrap = Login + " sasl.bootstrap.password=0123456789abcdef sasl.bootstrap.user=";
    private const string Amqp = Login + " amqp.security.protocol=SASL_PLAINTEXT amqp.bind=127.0.0.1:4 "
        + "listener.name.amqp.sasl.enabled.mechanisms=";

    private const string Three = "metadata.voters=1@127.0.0.1:2,2@127.0.0.1:4,3@127.0.0.1:5";
    private const string Acls = "authorizer.class.name=StandardAuthorizer";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Tier", "Default")]
    public async Task Hosts_that_cannot_connect_to_each_other_are_not_ready()
    {
        await using var sites = new TwoSites((1, []), (3, ["peer.secret=generated-on-host-#"]));
        await sites.StartAsync();

        await sites.UntilSurveyAsync("the failed test", survey => survey.Standbys is [{ Hosts.Count: 3 } site]
            && site.Hosts.All(each => each.Problem?.Contains("peer.secret") == true));

        var refused = await Assert.ThrowsAsync<BackupException>(() => sites.Operations.SwitchAsync("b", Token));
        Assert.Contains("cannot connect to broker 2", refused.Message);
        await TwoSites.KillAsync(sites.A);
        refused = await Assert.ThrowsAsync<BackupException>(
            () => sites.Operations.FailOverAsync(new("b", null, Force: false, AcceptsLoss: true), Token));
        Assert.Contains("To fail over anyway, add --force", refused.Message);
        Assert.All(sites.B, host => Assert.True(host.Node!.IsStandby));
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task A_host_is_not_ready_before_its_first_link_test()
    {
        await using var sites = new TwoSites((1, []), (3, []));
        await sites.StartAsync();
        await sites.UntilReadyAsync("b");
        StandbySite site = (await sites.Operations.SurveyAsync(Token)).Find("b");
        HostReport untested = site.Hosts[0] with { Profile = site.Hosts[0].Profile! with { Reached = [] } };
        StandbySite testing = site with { Hosts = [untested, .. site.Hosts.Skip(1)] };

        Assert.False(site.IsTestingLinks);
        Assert.True(testing.IsTestingLinks);
        Assert.Contains("has not tested its link", testing.ProblemOf(untested));
        Assert.False((site with { Hosts = [untested with { Problem = "a closed port" }] }).IsTestingLinks);
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task A_host_is_not_ready_while_its_certificate_has_expired()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("standby-");
        try
        {
            string keystore = Path.Combine(folder.FullName, "broker.pem");
            Issue(days: -1);
            await using var sites = new TwoSites(
                (1, []), (1, ["listener.security.protocol.map=client:SSL", $"ssl.keystore.location={keystore}"]));
            await sites.StartAsync();

            await sites.UntilSurveyAsync(
                "the problem", survey => survey.Standbys is [var site] && $"{site.SwitchProblem}".Contains("expired"));
            Issue(days: 100);
            await sites.UntilReadyAsync("b");

            void Issue(int days)
            {
                using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
                var names = new SubjectAlternativeNameBuilder();
                names.AddIpAddress(IPAddress.Loopback);
                var request = new CertificateRequest("CN=broker", key, HashAlgorithmName.SHA256);
                request.CertificateExtensions.Add(names.Build());
                using X509Certificate2 issued =
                    request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(days));
                File.WriteAllLines(keystore, [key.ExportPkcs8PrivateKeyPem(), issued.ExportCertificatePem()]);
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("", "", null)]
    [InlineData("", "num.partitions=7 min.insync.replicas=2", null)]
    [InlineData("min.insync.replicas=2", "", "min.insync.replicas is 1, not 2")]
    [InlineData("log.flush.interval.ms=100", "log.flush.interval.ms=200", "log.flush.interval.ms is 200, not 100")]
    [InlineData("default.replication.factor=1", "", null)]
    [InlineData(Acls, Acls + " allow.everyone.if.no.acl.found=true", "allow.everyone.if.no.acl.found is true, not")]
    [InlineData(Acls, Acls + " super.users=User:eve", "super.users has another value")]
    [InlineData(Login, Login + " sasl.enabled.mechanisms=SCRAM-SHA-256", "without TLS, and SCRAM-SHA-512")]
    [InlineData(Login, Login + " listeners.open.bind=127.0.0.1:1", "not allow: a listener without TLS, and no SASL")]
    [InlineData(Bootstrap + "ann", Bootstrap + "ann", null)]
    [InlineData(Bootstrap + "ann", Bootstrap + "eve", "the user in sasl.bootstrap.user")]
    [InlineData(Amqp + "PLAIN,SCRAM-SHA-256", Amqp + "SCRAM-SHA-256", "the listener 'amqp' without TLS, and PLAIN")]
    public void A_standby_falls_short_if_it_protects_writes_less_or_admits_other_clients(
        string active, string standby, string? expected)
    {
        SiteReview review = Review(active, standby, FeatureLevel.Newest);

        Assert.Null(review.SwitchProblem);
        if (expected is null)
            Assert.Empty(review.Shortfalls);
        else
            Assert.Contains(review.Shortfalls, each => each.Contains(expected));
    }

    [Theory]
    [InlineData(Three, "", null)]
    [InlineData(Three, "default.replication.factor=1", "creates topics with fewer than 3 replicas")]
    [InlineData("site.brokers=1,2,3", "default.replication.factor=3", "has 1 metadata voter(s)")]
    public void A_standby_of_three_brokers_falls_short_with_fewer_voters_or_replicas(
        string size, string standby, string? expected)
    {
        SiteReview review = Review(Three, $"{size} {standby}", FeatureLevel.Newest);

        string? found = review.Shortfalls.SingleOrDefault();

        Assert.Equal(expected is null, found is null);
        Assert.Contains(expected ?? "", found ?? "");
    }

    [Theory]
    [InlineData("log.retention.ms=-1", "", "log.retention.ms is 604800000, not -1")]
    [InlineData("", "log.retention.hours=1", "log.retention.ms is 3600000, not 604800000")]
    [InlineData("", "log.retention.ms=-1", null)]
    public void A_failover_from_an_old_point_is_refused_only_if_the_standby_keeps_less(
        string active, string standby, string? expected)
    {
        string? problem = Review(active, standby, FeatureLevel.Floor - 1).Loss;

        Assert.Equal(expected is null, problem is null);
        Assert.Contains(expected ?? "", problem ?? "");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Backup_history_is_inherited_from_a_1_4_point_only_if_its_cluster_kept_it(bool keptHistory)
    {
        SiteReview review = Review("", "backup.retained.points=5", FeatureLevel.Floor);
        ClusterImage image = review.Image with
        {
            KeepsBackupHistory = keptHistory,
            StaticSettings = review.Image.StaticSettings.Add(new(1), review.Image.ConfigsOf(BrokerId.None)),
        };

        Assert.Equal(keptHistory, (review with { Image = image }).Inherited.Contains("backup.retained.hours=24"));
    }

    [Fact]
    public void A_switch_is_refused_below_the_floor()
    {
        SiteReview old = Review("", "", FeatureLevel.Floor - 1);

        Assert.Contains("a switch needs level 13", old.SwitchProblem);
        Assert.Null(old.Standby.FailoverProblem);
        Assert.Null(Review("", "", FeatureLevel.Floor).SwitchProblem);
    }

    [Fact]
    public void A_standby_host_of_a_release_before_1_4_prevents_a_promotion() => Assert.Contains(
        "runs a release before 1.4.0",
        new StandbySite("b", [Report("b", HostRole.Standby, "") with { Profile = null }]).FailoverProblem);

    [Theory]
    [InlineData(14, false)]
    [InlineData(16, true)]
    public void A_point_is_stale_once_a_failover_would_lose_more_than_the_backup_interval(int age, bool expected)
    {
        var point = new BackupPoint(
            1, DateTimeOffset.UnixEpoch, default, [], ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty);
        HostReport leader = Report("a", HostRole.Leader, "") with { Staged = point.Time.AddSeconds(age) };

        Assert.Equal(expected, SiteReview.FindStalePoint(point, leader) is not null);
    }

    [Theory]
    [InlineData("x x y y z z", 3)]
    [InlineData("x y z x x", 3)]
    [InlineData("x x x y", 2)]
    public void A_promotion_spreads_the_replicas_over_the_racks(string racks, int expected)
    {
        RestoreHost own = Report("b", HostRole.Standby, "").Profile!.Host;
        RestoreHost[] hosts = [.. racks.Split(' ').Select((rack, at) => own with { Broker = new(at), Rack = rack })];
        var record = new RestoreRecord(1, default, default, "", 1, [.. hosts.Select(each => each.Broker)], [])
        {
            Hosts = [.. hosts],
        };
        var old = new PartitionImage([new(7), new(8), new(9)], BrokerId.None, Term.Zero, [], 0);
        var topic = new TopicImage(
            TopicId.New(new(1)), "t", PartitionTable.Of([.. Enumerable.Repeat(old, 12)]),
            ClusterImage.Empty.ConfigsOf(BrokerId.None));

        var placed = new RestoredPlacement(record, ClusterImage.Empty, FormerLayout.None)
            .Place(topic).Partitions.Select(each => each.Replicas).ToArray();

        Assert.All(placed, each => Assert.Equal(3, each.Distinct().Count()));
        Assert.All(placed, each => Assert.Equal(expected, each.DistinctBy(id => hosts[id.Value].Rack).Count()));
        Assert.Equal(hosts.Length, placed.DistinctBy(each => each[0]).Count());
    }

    private static SiteReview Review(string active, string standby, int level) => new(
        new("b", [Report("b", HostRole.Standby, standby)]), ClusterImage.Empty with { Level = level },
        Report("a", HostRole.Leader, active));

    /// <summary>As it is read from the store.</summary>
    private static HostReport Report(string site, HostRole role, string settings)
    {
        string all = $"broker.id=1 data.dir=/unused site.name={site} remote.storage.url=file:///unused-store "
            + $"metadata.voters=1@127.0.0.1:2 peer.bind=127.0.0.1:2 listeners.client.bind=127.0.0.1:3 {settings}";
        IEnumerable<string> last = all.Trim().Split(' ').Reverse().DistinctBy(each => each.Split('=')[0]);
        BrokerOptions options = BrokerOptionsLoader.Load("the test", "{}", [], [.. last.Select(each => $"--{each}")]);
        HostReport report = HostReport.Of(options, role) with { Profile = HostProfile.Of(options) };
        return HostReport.Decode(report.Encode(), "the report")!;
    }
}
