using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Broker.Protocol.Security;

/// <summary>Loads PEM and PKCS#12 files, recognized by their content, and explains failed validations.</summary>
public static class Certificates
{
    /// <summary>Loads a certificate with its private key and intermediate certificates.</summary>
    /// <exception cref="IOException">A file is unreadable or invalid; the message names it.</exception>
    public static SslStreamCertificateContext LoadIdentity(string path, string? keyPath, string? password) => Load(
        path, password, (chain, pem) =>
        {
            X509Certificate2 leaf = pem is null
                ? chain.FirstOrDefault(each => each.HasPrivateKey) ?? throw new IOException("it has no private key")
                : WithKey(pem, keyPath is null ? pem : File.ReadAllText(keyPath), password);
            return SslStreamCertificateContext.Create(leaf, chain, offline: true);
        });

    /// <summary>A policy that trusts only the CAs of a file, or those of the system if the path is null.</summary>
    /// <exception cref="IOException">The file is unreadable or invalid; the message names it.</exception>
    public static X509ChainPolicy LoadTrust(string? path, string? password)
    {
        // The other side must not be able to make this process request a URL named in its certificate.
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (path is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(Load(path, password, (authorities, _) => authorities));
        }

        return policy;
    }

    /// <summary>Why the other side's certificate is rejected; null if there are no errors.</summary>
    public static string? Explain(SslPolicyErrors errors, X509Certificate? presented, X509Chain? chain, string? host)
    {
        if (presented is not X509Certificate2 certificate)
            return "no certificate was presented";
        if (errors == SslPolicyErrors.None)
            return null;

        string subject = $"certificate '{certificate.Subject}'";
        if (errors == SslPolicyErrors.RemoteCertificateNameMismatch)
            return $"{subject} is not valid for host name '{host}', only for [{NamesOf(certificate)}]";

        X509Certificate2? With(X509ChainStatusFlags flags) => chain?.ChainElements
            .FirstOrDefault(link => link.ChainElementStatus.Any(each => (each.Status & flags) != 0))?.Certificate;
        if (With(X509ChainStatusFlags.NotTimeValid) is { } expired)
        {
            return $"certificate '{expired.Subject}' has expired or is not yet valid "
                + $"(valid from {expired.NotBefore.ToUniversalTime():u} to {expired.NotAfter.ToUniversalTime():u})";
        }

        return With(X509ChainStatusFlags.NotValidForUsage) is not null
            ? $"{subject} lacks the extended key usage {(host is null ? "clientAuth" : "serverAuth")}"
            : $"{subject} is not trusted: its issuer '{certificate.Issuer}' does not lead to a CA in the truststore";
    }

    private static string NamesOf(X509Certificate2 certificate) => string.Join(", ", certificate.Extensions
        .OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(ip => $"{ip}"))));

    private static T Load<T>(string path, string? password, Func<X509Certificate2Collection, string?, T> build)
    {
        try
        {
            byte[] bytes = File.ReadAllBytes(path);
            string? pem = bytes.AsSpan().IndexOf("-----BEGIN "u8) < 0 ? null : File.ReadAllText(path, Encoding.UTF8);
            X509Certificate2Collection all = [];
            if (pem is not null)
                all.ImportFromPem(pem);
            else if (bytes is [0x30, ..])
                all = X509CertificateLoader.LoadPkcs12Collection(bytes, password);
            else
                throw new IOException("it is neither PEM nor PKCS#12 (convert JKS with 'keytool -importkeystore')");

            return all.Count > 0 ? build(all, pem) : throw new IOException("it contains no certificate");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException or NotSupportedException)
        {
            throw new IOException($"cannot load {path}: {e.Message}", e);
        }
    }

    private static X509Certificate2 WithKey(string certificate, string key, string? password)
    {
        if (!key.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new IOException("there is no private key; append it to this file or configure the key's file");

        X509Certificate2 leaf = key.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
            ? X509Certificate2.CreateFromEncryptedPem(certificate, key, password)
            : X509Certificate2.CreateFromPem(certificate, key);

        // Windows cannot use a key that exists only in memory for TLS.
        return OperatingSystem.IsWindows()
            ? X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), null)
            : leaf;
    }
}
