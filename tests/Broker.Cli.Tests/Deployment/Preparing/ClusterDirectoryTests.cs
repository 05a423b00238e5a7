using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Cli.Input;
using Broker.Protocol.Security;
using Broker.Server.Configuration;
using Broker.Workflows.Deployment;
using Broker.Workflows.Deployment.Preparing;
using Xunit;
using static Broker.Cli.Tests.Deployment.PreparedCluster;

namespace Broker.Cli.Tests.Deployment.Preparing;

public sealed class ClusterDirectoryTests : IDisposable
{
    private readonly PreparedCluster _prod = new();

    private string Profile => ConnectionProfile.PathOf("prod", _prod.Folder);

    public void Dispose() => _prod.Dispose();

    [Theory]
    [InlineData("broker_1")]
    [InlineData("a,a_b.example.com")]
    [InlineData("a-.example.com")]
    public void A_new_name_that_Java_refuses_is_refused(string names)
    {
        var refusal = Assert.Throws<UsageException>(() => _prod.Apply(Hosts(names, "b", "c")));

        Assert.Contains($"Java clients refuse TLS connections to '{names.Split(',')[^1]}'", refusal.Message);
        Assert.Empty(_prod.Snapshot());
    }

    [Fact]
    public void A_cluster_keeps_and_replaces_a_host_whose_name_Java_refuses()
    {
        _prod.Apply(Hosts("a", "b", "c"));
        Edit($"{_prod.Path}/c/broker.json", "\"c:9192", "\"c_1:9192");
        _prod.Apply(Hosts("a", "b", "c_1"));

        Assert.Equal("c-1", _prod.Apply(Hosts("c-1") with { Replaced = "c_1" }).Hosts[2].Name);
    }

    [Fact]
    public void An_encrypted_key_of_the_CA_is_named_also_in_a_dry_run()
    {
        _prod.Apply(Hosts("a"));
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText($"{_prod.Path}/ca.key"));
        PbeParameters cipher = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);
        File.WriteAllText($"{_prod.Path}/ca.key", key.ExportEncryptedPkcs8PrivateKeyPem("secret", cipher));
        ClusterChange renewal = Hosts() with { Renews = true };

        Assert.All<Action>(
            [() => _prod.Apply(renewal), () => new ClusterDirectory(_prod.Path).Plan(renewal)],
            run => Assert.Contains("ca.key is encrypted", Assert.Throws<ArgumentException>(run).Message));
    }

    [Fact]
    public void A_bundle_is_private_and_secured_and_lacks_the_key_of_the_CA()
    {
        ClusterDirectory cluster = _prod.Apply(Hosts("A.example.com,10.0.0.1,a", "b", "2001:db8::1"));

        string bundle = $"{_prod.Path}/a.example.com";
        Assert.Equal(
            ["admin.password", "broker.json", "broker.pem", "bundle.json", "ca.crt", "metrics.password"],
            Bundle.Files(bundle).Keys);
        Assert.Equal(["a.example.com", "a", "10.0.0.1"], Bundle.NamesOf(Bundle.CertificateOf($"{bundle}/broker.pem")));
        Assert.Equal("1@a.example.com:9192,2@b:9192,3@[2001:db8::1]:9192", _prod.SettingsOf("b")["metadata.voters"]);
        Assert.Equal("10.0.0.1,a", _prod.SettingsOf("a.example.com")["http.api.allowed.hosts"]);
        Assert.Null(_prod.SettingsOf("b")["http.api.allowed.hosts"]);
        Assert.All(cluster.Options, each => Assert.True(each.ServesHttpApi && each.Authorization.IsEnabled));
        Assert.Equal("a.example.com:9092,b:9092,[2001:db8::1]:9092", new ConnectionProfile(Profile).BootstrapServers);
        if (OperatingSystem.IsWindows())
            return;
        foreach (string file in Bundle.Files(bundle).Values.Append(Profile).Append($"{_prod.Path}/admin.password"))
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public void A_repeat_changes_nothing_and_needs_no_CA_key()
    {
        _prod.Apply(Hosts("a,alias", "b", "c"));
        Edit($"{_prod.Path}/b/broker.json", "{", "{ // a comment\r\n");
        File.Delete($"{_prod.Path}/ca.key");
        string[] before = _prod.Snapshot();

        Assert.DoesNotContain(_prod.Apply(Hosts("c", "a", "b")).Hosts, host => host.HasChanged);
        Assert.Contains("ca.key is missing", Assert.Throws<UsageException>(() => _prod.Apply(Hosts("d"))).Message);
        Assert.Equal(before, _prod.Snapshot());
    }

    [Fact]
    public void Five_voters_are_spread_over_the_racks()
    {
        string[] hosts = ["a1", "a2", "a3", "a4", "b1", "b2", "c1"];

        _prod.Apply(Hosts(hosts) with { Racks = hosts.ToDictionary(host => host, host => host[..1]) });

        Assert.Equal("1@a1:9192,2@a2:9192,5@b1:9192,6@b2:9192,7@c1:9192", _prod.SettingsOf("a4")["metadata.voters"]);
    }

    [Fact]
    public void An_added_host_gets_the_edits_and_files_but_not_the_key_or_addresses_of_the_first()
    {
        _prod.Apply(Hosts("a,alias", "b", "c"));
        const string Edits = """{ "log": { "retention.ms": -1 }, "listeners.client.advertised": "a:1",""";
        Edit($"{_prod.Path}/a/broker.json", "{", Edits);
        File.WriteAllText($"{_prod.Path}/a/store.secret", "secret");

        _prod.Apply(Hosts("d"));

        SettingsJson added = _prod.SettingsOf("d");
        Assert.Equal(("4", "-1", "d:9192"), (added["broker.id"], added["log.retention.ms"], added["peer.advertised"]));
        Assert.Null(added["listeners.client.advertised"] ?? added["http.api.allowed.hosts"]);
        Assert.Equal("1@a:9192,2@b:9192,3@c:9192", added["metadata.voters"]);
        Assert.Equal("secret", File.ReadAllText($"{_prod.Path}/d/store.secret"));
        Assert.Equal(["d"], Bundle.NamesOf(Bundle.CertificateOf($"{_prod.Path}/d/broker.pem")));
    }

    [Fact]
    public void A_replacement_keeps_the_id_the_rack_and_a_changed_password_and_can_be_repeated()
    {
        _prod.Apply(Hosts("a,alias", "b", "c") with { Racks = new() { ["a"] = "x", ["b"] = "y", ["c"] = "z" } });
        Edit(Profile, File.ReadAllText($"{_prod.Path}/admin.password"), "changed\n");

        _prod.Apply(Hosts("n") with { Replaced = "a" });
        string[] once = _prod.Snapshot();
        _prod.Apply(Hosts("n") with { Replaced = "a" });

        Assert.Equal(once, _prod.Snapshot());
        Assert.False(Directory.Exists($"{_prod.Path}/a"));
        Assert.Equal(("1", "x"), (_prod.SettingsOf("n")["broker.id"], _prod.SettingsOf("n")["broker.rack"]));
        Assert.Equal("1@n:9192,2@b:9192,3@c:9192", _prod.SettingsOf("c")["metadata.voters"]);
        Assert.Equal(["n"], Bundle.NamesOf(Bundle.CertificateOf($"{_prod.Path}/n/broker.pem")));
        ConnectionProfile profile = new(Profile);
        Assert.Equal(("n:9092,b:9092,c:9092", "changed"), (profile.BootstrapServers, profile.Get("sasl.password")));
    }

    [Fact]
    public void A_renewal_changes_only_the_keys_and_keeps_their_names()
    {
        _prod.Apply(Hosts("a,alias", "b", "c"));
        string[] before = _prod.Snapshot();

        ClusterDirectory cluster = _prod.Apply(Hosts() with { Renews = true });

        Assert.Equal(3, _prod.Snapshot().Except(before).Count(file => file.Contains("/broker.pem: ")));
        Assert.Equal(3, _prod.Snapshot().Except(before).Count(file => !file.Contains("/bundle.json: ")));
        Assert.Equal(["a", "alias"], Bundle.NamesOf(cluster.Hosts[0].Certificate!));
    }

    [Fact]
    public void An_interrupted_run_is_completed_with_the_same_ids_and_password()
    {
        _prod.Apply(Hosts("a", "b", "c"));
        string password = File.ReadAllText($"{_prod.Path}/admin.password");
        Directory.Delete($"{_prod.Path}/b", recursive: true);
        File.Delete($"{_prod.Path}/c/broker.pem");
        File.Delete(Profile);

        _prod.Apply(Hosts("a", "b", "c"));

        Assert.Equal("2", _prod.SettingsOf("b")["broker.id"]);
        Assert.True(File.Exists($"{_prod.Path}/c/broker.pem"));
        Assert.Equal(password, File.ReadAllText($"{_prod.Path}/b/admin.password"));
        Assert.Equal(password.Trim(), new ConnectionProfile(Profile).Get("sasl.password"));
    }

    [Theory]
    [InlineData("a b", "three or more")]
    [InlineData("a b A", "listed twice")]
    [InlineData("a b,a c", "two hosts")]
    [InlineData("a b localhost", "cannot reach localhost")]
    [InlineData("a b c:9092", "without a user or port")]
    [InlineData("a b root@c", "without a user or port")]
    [InlineData("a b ../c", "not a host name")]
    [InlineData("a b -c", "not a host name")]
    [InlineData("a b 3", "not a host name")]
    [InlineData("a b c,", "not a host name")]
    public void Invalid_hosts_create_nothing(string hosts, string error)
    {
        Assert.Contains(error, Assert.Throws<UsageException>(() => _prod.Apply(Hosts(hosts.Split(' ')))).Message);
        Assert.Empty(_prod.Snapshot());
    }

    [Fact]
    public void An_invalid_change_leaves_every_file_as_it_was()
    {
        _prod.Apply(Hosts("a", "b", "c"));
        string[] before = _prod.Snapshot();

        Refused(Hosts("d") with { Racks = new() { ["d"] = "x" } }, "--rack a=RACK");
        Refused(Hosts() with { Racks = new() { ["e"] = "x" } }, "no host e");
        Refused(Hosts("a", "b", "d"), "--replace c");
        Refused(Hosts("d") with { Validity = TimeSpan.FromDays(9000) }, "The CA expires");
        Refused(Hosts("b") with { Replaced = "a" }, "already has a broker");
        Refused(Hosts("d") with { Replaced = "e" }, "the hosts are a, b, c");
        Refused(Hosts("d", "e") with { Replaced = "a" }, "only the new host");
        Refused(Hosts() with { Settings = new() { ["broker.id"] = "7" } }, "cannot change broker.id");
        Refused(Hosts("d") with { Settings = new() { ["log.retension.ms"] = "1" } }, "log.retension.ms");
        Refused(Hosts("d") with { Settings = new() { ["http.ssl.enable"] = "false" } }, "http.ssl.enable=true");
        Refused(Hosts("d") with { Settings = new() { ["remote.storage.url"] = "bucket" } }, "s3://");

        void Refused(ClusterChange change, string error)
        {
            Exception failure = Assert.ThrowsAny<Exception>(() => _prod.Apply(change));
            Assert.True(failure is UsageException or ConfigurationException or ArgumentException, $"{failure}");
            Assert.Contains(error, failure.Message);
            Assert.Equal(before, _prod.Snapshot());
        }
    }

    [Fact]
    public void The_profile_reaches_the_brokers_before_and_after_a_change_of_port()
    {
        _prod.Apply(Hosts("a"));

        _prod.Apply(Hosts() with { Settings = new() { ["listeners.client.bind"] = "*:9093" } });

        Assert.Equal("a:9093,a:9092", new ConnectionProfile(Profile).BootstrapServers);
    }

    [Fact]
    public void An_own_CA_may_be_new_have_an_RSA_key_and_be_an_intermediate_with_its_root()
    {
        using RSA rootKey = RSA.Create(2048), key = RSA.Create(2048);
        (DateTimeOffset from, DateTimeOffset to) = (DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddYears(2));
        using X509Certificate2 root = Request("CN=root", rootKey).CreateSelfSigned(from, to);
        using X509Certificate2 issuer = Request("CN=issuer", key).Create(root, from, to, [1]);
        Directory.CreateDirectory(_prod.Path);
        File.WriteAllText($"{_prod.Path}/ca.key", key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText($"{_prod.Path}/ca.crt", $"{issuer.ExportCertificatePem()}\n");
        Assert.Contains("Append its root", Assert.Throws<UsageException>(() => _prod.Apply(Hosts("a"))).Message);
        Assert.Equal(2, _prod.Snapshot().Length);

        File.AppendAllText($"{_prod.Path}/ca.crt", root.ExportCertificatePem());
        ClusterDirectory cluster = _prod.Apply(Hosts("a"));

        using X509Chain chain = new() { ChainPolicy = Certificates.LoadTrust($"{_prod.Path}/a/ca.crt", null) };
        Assert.True(chain.Build(cluster.Hosts[0].Certificate!));
        Assert.Equal(3, chain.ChainElements.Count);

        static CertificateRequest Request(string subject, RSA key) =>
            new(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            {
                CertificateExtensions = { X509BasicConstraintsExtension.CreateForCertificateAuthority() },
            };
    }

    [Fact]
    public void The_only_voter_is_not_replaced()
    {
        _prod.Apply(Hosts("a"));

        var refused = Assert.Throws<UsageException>(() => _prod.Apply(Hosts("b") with { Replaced = "a" }));

        Assert.Contains("empty cluster", refused.Message);
    }

    [Fact]
    public void The_first_host_of_a_grown_cluster_cannot_bootstrap_alone()
    {
        _prod.Apply(Hosts("a"));

        _prod.Apply(Hosts("b", "c"));

        Assert.Equal("1@a:9192,2@b:9192,3@c:9192", _prod.SettingsOf("a")["metadata.voters"]);
    }

    [Fact]
    public void An_edit_of_the_voters_is_not_undone()
    {
        _prod.Apply(Hosts("a", "b", "c", "d"));
        Edit($"{_prod.Path}/d/broker.json", "1@a:", "4@d:");

        Assert.Contains("different voters", Assert.Throws<UsageException>(() => _prod.Apply(Hosts("e"))).Message);

        const string Voters = "2@b:9192,3@c:9192,4@d:9192";
        _prod.Apply(Hosts("e") with { Settings = new() { ["metadata.voters"] = Voters } });
        Assert.All("ade", host => Assert.Equal(Voters, _prod.SettingsOf($"{host}")["metadata.voters"]));
    }

    [Fact]
    public void Another_clusters_profile_and_a_lost_CA_are_not_replaced()
    {
        _prod.Apply(Hosts("a", "b", "c"));
        Directory.Move(_prod.Path, $"{_prod.Folder}/first");
        Assert.Contains("profile of another", Assert.Throws<UsageException>(() => _prod.Apply(Hosts("x"))).Message);

        Directory.CreateDirectory(_prod.Path);
        foreach (string file in (string[])["ca.crt", "ca.key"])
            File.Copy($"{_prod.Folder}/first/{file}", $"{_prod.Path}/{file}");
        Assert.Contains("profile of another", Assert.Throws<UsageException>(() => _prod.Apply(Hosts("x"))).Message);

        Directory.Delete(_prod.Path, recursive: true);
        Directory.Move($"{_prod.Folder}/first", _prod.Path);
        File.Delete($"{_prod.Path}/ca.crt");
        File.Delete($"{_prod.Path}/ca.key");
        Assert.Contains("ca.crt is missing", Assert.Throws<UsageException>(() => _prod.Apply(Hosts("d"))).Message);
    }
}
