using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Broker.Replication.Tests.Network;

/// <summary>The two sides of a TLS handshake with a self-signed certificate.</summary>
internal static class TestTls
{
    private static readonly X509Certificate2 Certificate = Create();

    public static async Task<Stream> AcceptAsync(Stream raw, CancellationToken token)
    {
        var tls = new SslStream(raw);
        var options = new SslServerAuthenticationOptions { ServerCertificate = Certificate, AllowTlsResume = false };
        await tls.AuthenticateAsServerAsync(options, token);
        return tls;
    }

    public static async Task<Stream> ConnectAsync(Stream raw, CancellationToken token)
    {
        var tls = new SslStream(raw);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, presented, _, _) => Certificate.Equals(presented),
        };
        await tls.AuthenticateAsClientAsync(options, token);
        return tls;
    }

    private static X509Certificate2 Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        using X509Certificate2 created = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));

        // Windows cannot use an ephemeral key for TLS.
        return X509CertificateLoader.LoadPkcs12(created.Export(X509ContentType.Pkcs12), null);
    }
}
