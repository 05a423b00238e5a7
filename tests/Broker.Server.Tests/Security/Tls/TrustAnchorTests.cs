using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Protocol.Security;
using Xunit;
using static Broker.Server.Tests.Security.Tls.TestCertificates;

namespace Broker.Server.Tests.Security.Tls;

/// <summary>A truststore without a root CA trusts what its certificates issued, and nothing else.</summary>
public sealed class TrustAnchorTests : IDisposable
{
    private readonly TestCertificates _files = new();

    private X509Certificate2 Anchor => _files.Intermediate;

    public void Dispose() => _files.Dispose();

    [Fact]
    public void An_issuing_ca_or_the_certificate_itself_is_enough()
    {
        X509Certificate2 leaf = Issue("CN=app", Anchor);
        Assert.Null(Explain(Anchor, leaf));
        Assert.Null(Explain(Anchor, leaf, Anchor, _files.Root));
        Assert.Null(Explain(leaf, leaf, Anchor));
    }

    [Fact]
    public void Another_ca_of_the_same_root_is_not_trusted()
    {
        X509Certificate2 sibling = Issue("CN=sibling", _files.Root, isAuthority: true);
        Assert.Contains("not trusted", Explain(Anchor, Issue("CN=app", sibling), sibling, Anchor, _files.Root));
    }

    [Fact]
    public void Another_ca_of_the_same_name_is_not_trusted()
    {
        X509Certificate2 namesake = Issue(Anchor.Subject, _files.Root, isAuthority: true);
        Assert.Contains("not trusted", Explain(Anchor, Issue("CN=app", namesake)));
        Assert.Contains("not trusted", Explain(Anchor, Issue("CN=app", namesake), namesake, _files.Root));
    }

    [Fact]
    public void A_certificate_that_is_no_ca_cannot_issue_others()
    {
        X509Certificate2 leaf = Issue("CN=app", Anchor);
        Assert.Contains("not trusted", Explain(leaf, Issue("CN=other", leaf), leaf));
        Assert.Contains("not trusted", Explain(Anchor, Issue("CN=other", leaf), leaf));
    }

    [Fact]
    public void Dates_and_usages_still_count()
    {
        X509Certificate2 expired = Issue("CN=old", _files.Root, isAuthority: true, to: -1);
        Assert.Contains("'CN=old' has expired", Explain(expired, Issue("CN=app", expired)));
        Assert.Contains("'CN=app' has expired", Explain(Anchor, Issue("CN=app", Anchor, to: -1)));
        Assert.Contains("clientAuth", Explain(Anchor, Issue("CN=app", Anchor, usage: "1.3.6.1.5.5.7.3.1")));
    }

    private string? Explain(X509Certificate2 trusted, params X509Certificate2[] presented)
    {
        using var chain = new X509Chain { ChainPolicy = Certificates.LoadTrust(_files.Write("ca", trusted), null) };
        chain.ChainPolicy.ExtraStore.AddRange(presented[1..]);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.2"));
        SslPolicyErrors errors = chain.Build(presented[0]) ? 0 : SslPolicyErrors.RemoteCertificateChainErrors;
        return Certificates.Explain(errors, presented[0], chain, null);
    }
}
