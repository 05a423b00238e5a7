using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Model;
using Broker.Protocol.Input;
using Broker.Protocol.Security;

namespace Broker.Server.Security.Tls;

/// <summary>A private CA in a directory (<c>ca.crt</c>, <c>ca.key</c>) that issues ECDSA P-256 certificates.</summary>
public sealed class CertificateAuthority
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly string _directory;
    private readonly TimeProvider _time;

    /// <summary>Uses the CA in the directory, or creates one that is valid for 20 years.</summary>
    /// <exception cref="IOException">Only one of the CA's two files exists.</exception>
    public CertificateAuthority(string directory, TimeProvider time)
    {
        (_directory, _time) = (Directory.CreateDirectory(directory).FullName, time);
        if (File.Exists(CertificateFile) != File.Exists(KeyFile))
            throw new IOException($"{directory} has only one of ca.crt and ca.key. Restore the other one.");
        if (File.Exists(CertificateFile))
            return;

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = new X500DistinguishedName($"CN=Broker CA {RandomNumberGenerator.GetHexString(8)}");
        using X509Certificate2 authority =
            Request(subject, key, isAuthority: true).CreateSelfSigned(NotBefore, NotBefore.AddYears(20));
        WriteSecret(KeyFile, key.ExportPkcs8PrivateKeyPem());
        try
        {
            File.WriteAllText(CertificateFile, authority.ExportCertificatePem() + "\n");
        }
        catch
        {
            // Half a CA would block the next attempt, for example after disk space was freed.
            File.Delete(KeyFile);
            if (File.Exists(CertificateFile))
                File.Delete(CertificateFile);
            throw;
        }
    }

    /// <summary>The CA's certificate, which brokers and clients trust.</summary>
    public string CertificateFile => Path.Combine(_directory, "ca.crt");

    private string KeyFile => Path.Combine(_directory, "ca.key");

    // Backdated for hosts whose clocks lag.
    private DateTimeOffset NotBefore => _time.GetUtcNow().AddDays(-1);

    /// <summary>Whether the directory has either file of a CA, so that the constructor would not create one.</summary>
    public static bool Exists(string directory) =>
        File.Exists(Path.Combine(directory, "ca.crt")) || File.Exists(Path.Combine(directory, "ca.key"));

    /// <summary>
    /// Writes or replaces <c>broker-ID.pem</c> with a key and a certificate, and returns its path. All brokers share
    /// the subject <c>CN=broker,OU=brokers</c>, which no client certificate of this class can have.
    /// </summary>
    /// <exception cref="ArgumentException">A host is neither a DNS name nor an IP address.</exception>
    public string IssueBroker(int id, IEnumerable<string> hosts, TimeSpan validity)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts)
        {
            if (Uri.CheckHostName(host is ['*', '.', .. var domain] ? domain : host) == UriHostNameType.Unknown)
                throw new ArgumentException($"'{host}' is not a host name or IP address. Write it without a port.");
            if (IPAddress.TryParse(host, out IPAddress? address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return Issue($"broker-{id}", new("CN=broker, OU=brokers"), names.Build(), validity);
    }

    /// <summary>Writes or replaces <c>client-NAME.pem</c>, for <c>CN=NAME</c>, and returns its path.</summary>
    /// <exception cref="ArgumentException">The name cannot be part of a file name.</exception>
    public string IssueClient(string name, TimeSpan validity) =>
        name.Length is > 0 and <= 64 && name.All(c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_' or '@')
            ? Issue($"client-{name}", new($"CN={name}"), null, validity)
            : throw new ArgumentException($"'{name}' is not a client name. Use 1 to 64 letters, digits and . - _ @");

    /// <summary>Checks that the CA can issue a certificate with this validity, and writes nothing.</summary>
    /// <exception cref="ArgumentException">It expires too soon, is no CA, or has an encrypted key.</exception>
    /// <exception cref="CryptographicException">Its files are invalid, or do not belong together.</exception>
    public void Verify(TimeSpan validity) => Sign(new("CN=test"), null, validity);

    private static CertificateRequest Request(X500DistinguishedName subject, ECDsa key, bool isAuthority)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            isAuthority ? X509KeyUsageFlags.KeyCertSign : X509KeyUsageFlags.DigitalSignature, critical: true));
        return request;
    }

    private static void WriteSecret(string path, string pem)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        string temporary = $"{path}.{Path.GetRandomFileName()}";
        using (var writer = new StreamWriter(temporary, options))
            writer.Write(pem + "\n");
        File.Move(temporary, path, overwrite: true);
    }

    private string Issue(string file, X500DistinguishedName subject, X509Extension? hosts, TimeSpan validity)
    {
        string path = Path.Combine(_directory, file + ".pem");
        WriteSecret(path, Sign(subject, hosts, validity));
        return path;
    }

    /// <summary>Returns a new key, its certificate and the intermediate CAs above it, as PEM.</summary>
    private string Sign(X500DistinguishedName subject, X509Extension? hosts, TimeSpan validity)
    {
        string secret = SmallFile.ReadText(KeyFile);
        if (secret.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
            || secret.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
        {
            throw new ArgumentException($"{KeyFile} is encrypted. Move it elsewhere, and write a decrypted copy for "
                + $"this command with: openssl pkey -in MOVED_FILE -out {Shell.Quote(KeyFile)}");
        }

        using var authority = X509Certificate2.CreateFromPem(SmallFile.ReadText(CertificateFile), secret);
        if (!authority.Extensions.OfType<X509BasicConstraintsExtension>().Any(each => each.CertificateAuthority))
            throw new ArgumentException($"{CertificateFile} must begin with the certificate of a CA.");
        if (_time.GetUtcNow() + validity > authority.NotAfter.ToUniversalTime())
        {
            throw new ArgumentException($"The CA expires at {authority.NotAfter.ToUniversalTime():u}, before the "
                + "certificate would. Choose a shorter validity, or change to a new CA.");
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = Request(subject, key, isAuthority: false);
        OidCollection usages = [new Oid(ClientAuth)];
        if (hosts is not null)
        {
            usages.Add(new Oid(ServerAuth));
            request.CertificateExtensions.Add(hosts);
        }

        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        bool hasKeyId = authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any();
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, hasKeyId, !hasKeyId));

        // An operator's own CA may have an RSA key, and may be newer than the backdated start.
        using RSA? rsa = authority.GetRSAPrivateKey();
        using ECDsa? elliptic = authority.GetECDsaPrivateKey();
        X509SignatureGenerator signer = rsa is not null
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa(
                elliptic ?? throw new ArgumentException($"{KeyFile} must be an RSA or ECDSA key."));
        DateTimeOffset start = NotBefore < authority.NotBefore ? authority.NotBefore : NotBefore;
        using X509Certificate2 issued = request.Create(
            authority.SubjectName, signer, start, _time.GetUtcNow() + validity, RandomNumberGenerator.GetBytes(16));
        IEnumerable<string> chain = Certificates
            .ChainOf(authority, Certificates.LoadTrust(CertificateFile, null).CustomTrustStore)
            .Where(each => each.Subject != each.Issuer).Prepend(issued).Select(each => each.ExportCertificatePem());
        return string.Join('\n', chain.Prepend(key.ExportPkcs8PrivateKeyPem()));
    }
}
