using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Cli.Input;
using Broker.Protocol.Security;
using Broker.Server.Security.Tls;
using Broker.Workflows.Deployment;
using Broker.Workflows.Deployment.Preparing;
using Xunit;
using static Broker.Cli.Tests.Deployment.PreparedCluster;
using static Broker.Workflows.Deployment.Preparing.AuthorityStep;

namespace Broker.Cli.Tests.Deployment.Preparing;

public sealed class AuthorityChangeTests : IDisposable
{
    private readonly PreparedCluster _prod = new();
    private readonly string _old;

    public AuthorityChangeTests() => _old = _prod.Apply(Hosts("a", "b", "c")).AuthorityChange.Issuer.Subject;

    private string Incoming => $"{_prod.Path}/new-ca";

    public void Dispose() => _prod.Dispose();

    [Fact]
    public void Each_step_reaches_the_bundles_and_the_profile_and_can_be_repeated_and_undone()
    {
        string next = Take(Trust).Incoming!.Subject;
        Expect(_old, _old, next);
        Repeat(Trust);

        Take(Issue);
        Expect(next, next, _old);
        Repeat(Trust, Issue);

        Take(Finish);
        Expect(next, next);
        Repeat(Issue, Finish);

        Take(Undo);
        Expect(next, next, _old);
        Take(Undo);
        Expect(_old, _old, next);
        Take(Undo);
        Expect(_old, _old);
        Refused(Undo, "no change");

        Assert.Equal(next, Take(Trust, Issue, Finish).Issuer.Subject);
        string third = Take(Trust, Issue, Finish).Issuer.Subject;
        Assert.DoesNotContain(third, (string[])[_old, next]);
        _prod.Apply(Hosts("d"));
        Expect(third, third);
    }

    [Fact]
    public void A_skipped_step_changes_nothing()
    {
        Refused(Issue, "--change-ca trust first");
        Refused(Finish, "--change-ca trust first");
        Take(Trust);
        Refused(Finish, "--change-ca issue first");

        WriteCompanyAuthority();
        Refused(Issue, "--change-ca trust first");
        Take(Trust);
        Expect(_old, _old, "CN=issuer", "CN=root");
    }

    [Fact]
    public void A_companys_CA_replaces_one_whose_key_is_lost_and_an_added_CA_stays()
    {
        CertificateAuthority partner = new($"{_prod.Folder}/partner", TimeProvider.System);
        File.AppendAllText($"{_prod.Path}/ca.crt", File.ReadAllText(partner.CertificateFile));
        File.Delete($"{_prod.Path}/ca.key");
        WriteCompanyAuthority();

        Take(Trust, Issue);
        Refused(Undo, "old-ca/ca.key is needed");
        Take(Finish);

        Expect("CN=issuer", "CN=issuer", "CN=root", SubjectsOf(partner.CertificateFile)[0]);
        Assert.Equal(["CN=broker, OU=brokers", "CN=issuer"], SubjectsOf($"{_prod.Path}/a/broker.pem"));
    }

    [Fact]
    public void An_unusable_CA_is_refused_in_the_first_step()
    {
        WriteCompanyAuthority(withRoot: false);
        Refused(Trust, "'CN=root' is missing");
        WriteCompanyAuthority(days: 30);
        Refused(Trust, "The CA expires");
        File.Copy($"{_prod.Path}/ca.key", $"{Incoming}/ca.key", overwrite: true);
        Refused(Trust, $"cannot use the CA in {Incoming}");
        File.Delete($"{Incoming}/ca.key");
        Refused(Trust, "only one of ca.crt and ca.key");
    }

    [Fact]
    public void An_interrupted_step_is_completed_with_both_keys()
    {
        string next = Take(Trust).Incoming!.Subject;
        File.Move($"{_prod.Path}/ca.key", $"{_prod.Path}/old-ca/ca.key");
        File.Copy($"{Incoming}/ca.key", $"{_prod.Path}/ca.key");
        string keystore = File.ReadAllText($"{_prod.Path}/b/broker.pem");
        Take(Issue);
        File.WriteAllText($"{_prod.Path}/b/broker.pem", keystore);

        Take(Issue);

        Expect(next, next, _old);
        Take(Undo);
        Expect(_old, _old, next);
    }

    [Fact]
    public void The_old_CA_stays_while_a_client_certificate_needs_it()
    {
        IssueClient();
        Take(Trust, Issue);
        Refused(Finish, "client-shop.pem is from the old CA");

        IssueClient();

        Assert.Equal(Finish, Take(Finish).LastStep);

        void IssueClient() =>
            new CertificateAuthority(_prod.Path, TimeProvider.System).IssueClient("shop", TimeSpan.FromDays(9));
    }

    private static string[] SubjectsOf(string file) => [.. Bundle.AuthoritiesOf(file).Select(each => each.Subject)];

    private AuthorityChange Take(params AuthorityStep[] steps) =>
        steps.Select(step => _prod.Apply(Hosts() with { AuthorityStep = step })).ToArray()[^1].AuthorityChange;

    private void Repeat(params AuthorityStep[] steps)
    {
        string[] before = _prod.Snapshot();
        Take(steps);
        Assert.Equal(before, _prod.Snapshot());
    }

    private void Refused(AuthorityStep step, string error)
    {
        string[] before = _prod.Snapshot();
        Assert.Contains(error, Assert.ThrowsAny<Exception>(() => Take(step)).Message);
        Assert.Equal(before, _prod.Snapshot());
    }

    private void Expect(string issuer, params string[] trusted)
    {
        ClusterDirectory cluster = new(_prod.Path);
        Assert.Equal(trusted, SubjectsOf(cluster.AuthorityFile));
        Assert.Equal(trusted, SubjectsOf(ConnectionProfile.Open("prod", _prod.Folder).CaFile!));
        foreach (PreparedHost host in cluster.Hosts)
        {
            string truststore = $"{cluster.BundleOf(host)}/ca.crt";
            Assert.Equal(trusted, SubjectsOf(truststore));
            using X509Chain chain = new() { ChainPolicy = Certificates.LoadTrust(truststore, null) };
            Assert.Equal((true, issuer), (chain.Build(host.Certificate!), host.Certificate!.Issuer));
        }
    }

    private void WriteCompanyAuthority(bool withRoot = true, int days = 1000)
    {
        using RSA rootKey = RSA.Create(2048), key = RSA.Create(2048);
        (DateTimeOffset from, DateTimeOffset to) = (DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(days));
        using X509Certificate2 root = Request("CN=root", rootKey).CreateSelfSigned(from, to);
        using X509Certificate2 issuer = Request("CN=issuer", key).Create(root, from, to, [1]);
        Directory.CreateDirectory(Incoming);
        File.WriteAllText($"{Incoming}/ca.key", key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(
            $"{Incoming}/ca.crt", $"{issuer.ExportCertificatePem()}\n{(withRoot ? root.ExportCertificatePem() : "")}");

        static CertificateRequest Request(string subject, RSA key) =>
            new(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            {
                CertificateExtensions = { X509BasicConstraintsExtension.CreateForCertificateAuthority() },
            };
    }
}
