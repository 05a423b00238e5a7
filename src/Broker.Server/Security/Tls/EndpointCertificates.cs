using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Protocol.Security;
using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Security.Tls;

/// <summary>One version of an endpoint's keystore and truststore. Immutable.</summary>
internal sealed class EndpointCertificates
{
    /// <summary>The kind of problem of a certificate that has expired, or is not valid yet.</summary>
    public const string Dates = "dates";

    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";
    private const string AnyUsage = "2.5.29.37.0";
    private const SslPolicyErrors WrongHost = SslPolicyErrors.RemoteCertificateNameMismatch;

    /// <summary>MD5 and SHA-1 with RSA, and SHA-1 with ECDSA.</summary>
    private static readonly string[] WeakSignatures =
        ["1.2.840.113549.1.1.4", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1"];

    /// <summary>The certificate and its issuers, as far as the keystore and the truststore have them.</summary>
    private readonly X509Certificate2[] _chain;
    private readonly string? _keystoreDefect;
    private readonly string? _truststoreDefect;
    private readonly bool _fitsCipherSuites;

    /// <exception cref="IOException">A file is unreadable or invalid.</exception>
    public EndpointCertificates(EndpointTlsOptions options, DateTimeOffset now)
    {
        Identity = Certificates.LoadIdentity(
            options.Keystore, options.KeyFile, options.KeyPassword, out X509Certificate2Collection issuers);
        Trust = Certificates.LoadTrust(options.Truststore, options.TruststorePassword);
        _keystoreDefect = Certificates.DefectOf(options.Keystore);
        _truststoreDefect = options.Truststore is null ? null : Certificates.DefectOf(options.Truststore);
        issuers.AddRange(options.Truststore is null ? UnusedTrust(options) : Trust.CustomTrustStore);
        using X509Chain chain = NewChain(Certificates.LoadTrust(null, null), now);
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(issuers);
        chain.Build(Leaf);
        _chain = [Leaf, .. chain.ChainElements.Skip(1).Select(link => link.Certificate)];

        // A client that trusts only the root needs every intermediate CA, also one that only the truststore has.
        var completed = SslStreamCertificateContext.Create(Leaf, issuers, offline: true);
        if (completed.IntermediateCertificates.Count > Identity.IntermediateCertificates.Count)
            Identity = completed;

        using RSA? rsa = Leaf.GetRSAPublicKey();
        _fitsCipherSuites = CipherSuites.FitKey(options.CipherSuites, options.Protocols, isRsa: rsa is not null);
        FirstToExpire = _chain.MinBy(certificate => certificate.NotAfter)!;
        Expiry = FirstToExpire.NotAfter.ToUniversalTime();
    }

    public SslStreamCertificateContext Identity { get; }

    public X509ChainPolicy Trust { get; }

    public X509Certificate2 Leaf => Identity.TargetCertificate;

    public string Subject => SubjectName.Of(Leaf.SubjectName);

    public X509Certificate2 FirstToExpire { get; }

    public DateTimeOffset Expiry { get; }

    /// <summary>Why clients or other brokers would reject the certificate, by kind of problem.</summary>
    /// <param name="host">The name by which the other side connects; null if it does not check it.</param>
    /// <param name="peers">Set for the peer port.</param>
    public IEnumerable<(string Kind, string Text)> Problems(string? host, PeerTlsOptions? peers, DateTimeOffset now)
    {
        if (_keystoreDefect is not null)
            yield return ("keystore", _keystoreDefect);
        if (_truststoreDefect is not null)
            yield return ("truststore", _truststoreDefect);

        string name = $"certificate '{Leaf.Subject}'";
        X509Certificate2? expired = Array.Find(_chain, each => !Certificates.IsCurrent(each, now.UtcDateTime));
        if (expired is not null)
            yield return (Dates, Certificates.DescribeDates(expired));
        if (IsWeak())
            yield return ("strength", $"{name} has an RSA key below 2048 bits, or a SHA-1 or MD5 signature");
        if (!_fitsCipherSuites)
            yield return ("ciphers", $"{SecuritySettings.Ciphers.Key} has no suite for the key type of {name}");
        if (!Allows(ServerAuth))
            yield return (ServerAuth, $"{name} lacks the extended key usage serverAuth");
        if (host is not null && Uri.CheckHostName(host) != UriHostNameType.Unknown && !Leaf.MatchesHostname(host))
            yield return ("host", Certificates.Explain(WrongHost, Leaf, null, host)!);
        if (peers is null)
            yield break;

        if (!Allows(ClientAuth))
            yield return (ClientAuth, $"{name} lacks the extended key usage clientAuth");
        if (Subject.Length == 0)
            yield return ("subject", "the certificate has no subject");
        else if (peers.Subjects.Length > 0 && !peers.Subjects.Any(pattern => SubjectName.Matches(Subject, pattern)))
            yield return ("subject", $"'{Subject}' is not a broker's subject; see {SecuritySettings.PeerSubjects.Key}");
        if (Distrust(now) is { } distrust && distrust != (expired is null ? null : Certificates.DescribeDates(expired)))
            yield return ("trust", distrust);
    }

    private static X509Chain NewChain(X509ChainPolicy policy, DateTimeOffset now)
    {
        policy.VerificationTime = now.UtcDateTime;
        return new X509Chain { ChainPolicy = policy };
    }

    // Without client authentication the truststore only completes the chain, so it need not be valid.
    private static X509Certificate2Collection UnusedTrust(EndpointTlsOptions options)
    {
        try
        {
            return Certificates.LoadTrust(options.Issuers, options.TruststorePassword).CustomTrustStore;
        }
        catch (IOException)
        {
            return [];
        }
    }

    private bool IsWeak()
    {
        using RSA? rsa = Leaf.GetRSAPublicKey();
        return rsa?.KeySize < 2048
            || (Leaf.Subject != Leaf.Issuer && WeakSignatures.Contains(Leaf.SignatureAlgorithm.Value));
    }

    private bool Allows(string usage) => Leaf.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(
        extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value == usage || oid.Value == AnyUsage));

    /// <summary>Validates the certificate as a broker with the same truststore would.</summary>
    private string? Distrust(DateTimeOffset now)
    {
        using X509Chain chain = NewChain(Trust.Clone(), now);
        chain.ChainPolicy.ExtraStore.AddRange(Identity.IntermediateCertificates.ToArray());
        return chain.Build(Leaf)
            ? null
            : Certificates.Explain(SslPolicyErrors.RemoteCertificateChainErrors, Leaf, chain, null);
    }
}
