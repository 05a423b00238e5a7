using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Broker.Server.Tests.Security.Tls;

/// <summary>A root CA, an intermediate CA, and a temporary directory for files.</summary>
internal sealed class TestCertificates : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("certificates-");

    public TestCertificates()
    {
        Root = Issue("CN=root", null, isAuthority: true);
        Intermediate = Issue("CN=intermediate", Root, isAuthority: true);
    }

    public static DateTimeOffset Now { get; } =
        DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    public X509Certificate2 Root { get; }

    public X509Certificate2 Intermediate { get; }

    public string Folder => _folder.FullName;

    /// <param name="issuer">Null for a self-signed certificate.</param>
    /// <param name="from">The first day, counted from now.</param>
    /// <param name="to">The last day, counted from now.</param>
    public static X509Certificate2 Issue(
        string subject, X509Certificate2? issuer, bool isAuthority = false, int from = -9, int to = 100,
        string host = "broker.test", string? usage = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        if (usage is not null)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        return request.Create(
            issuer?.SubjectName ?? request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key),
            Now.AddDays(from),
            Now.AddDays(to),
            RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(key);
    }

    /// <summary>Writes the first certificate's key and all the certificates as PEM, and returns the path.</summary>
    public string Write(string name, params X509Certificate2[] chain)
    {
        string path = Path.Combine(Folder, name);
        string key = chain[0].GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();
        File.WriteAllLines(path, [key, .. chain.Select(each => each.ExportCertificatePem())]);
        return path;
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
