using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Protocol.Input;

namespace Broker.Protocol.Security;

/// <summary>Loads PEM, DER, PKCS#7 and PKCS#12 files, and validates the other side of a connection.</summary>
internal static class Certificates
{
    /// <summary>Loads the certificate that the private key belongs to, with its intermediate certificates.</summary>
    /// <exception cref="IOException">A file is unreadable or invalid; the message names it.</exception>
    public static SslStreamCertificateContext LoadIdentity(string path, string? keyPath, string? password) =>
        LoadIdentity(path, keyPath, password, out _);

    /// <summary>Loads a certificate chain and its key from PEM text, whose line breaks may be missing.</summary>
    /// <param name="source">Names the text in errors.</param>
    /// <exception cref="IOException">The text is invalid, or the key belongs to none of the certificates.</exception>
    public static SslStreamCertificateContext ParseIdentity(string source, string chain, string key, string? password)
    {
        CertificateFile file = Parse(source, chain);
        CertificateFile keys = Parse(source, key);
        X509Certificate2Collection all = Naming(source, () => CertificatesOf(file));
        return Naming(
            source, () => SslStreamCertificateContext.Create(WithKey(file, keys, password), all, offline: true));
    }

    /// <summary>Loads certificates from PEM text, whose line breaks may be missing.</summary>
    /// <param name="source">Names the text in errors.</param>
    /// <exception cref="IOException">The text has no valid certificate.</exception>
    public static X509Certificate2Collection ParseCertificates(string source, string text)
    {
        CertificateFile file = Parse(source, text);
        return Naming(source, () => CertificatesOf(file));
    }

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
            policy.CustomTrustStore.AddRange(Naming(path, () => CertificatesOf(Read(path, password, false))));
        }

        return policy;
    }

    /// <summary>
    /// Why the other side's certificate is rejected; null if it is acceptable. As in Java, every certificate of a
    /// truststore is a trust anchor, whether or not it is self-signed.
    /// </summary>
    public static string? Explain(SslPolicyErrors errors, X509Certificate? presented, X509Chain? chain, string? host)
    {
        if (presented is not X509Certificate2 certificate)
            return "no certificate was presented";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && chain is not null && IsAnchored(chain))
            errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        if (errors == SslPolicyErrors.None)
            return null;

        string subject = $"certificate '{certificate.Subject}'";
        if (errors == SslPolicyErrors.RemoteCertificateNameMismatch)
            return $"{subject} is not valid for host name '{host}', only for [{NamesOf(certificate)}]";

        if (chain?.ChainElements.FirstOrDefault(link => !IsCurrent(link, chain))?.Certificate is { } expired)
            return DescribeDates(expired);

        return chain?.ChainStatus.Any(each => each.Status.HasFlag(X509ChainStatusFlags.NotValidForUsage)) == true
            ? $"{subject} lacks the extended key usage {(host is null ? "clientAuth" : "serverAuth")}"
            : $"{subject} is not trusted: its issuer '{certificate.Issuer}' does not lead to a CA in the truststore";
    }

    /// <summary>Loads a certificate with its key and chain, and also returns the contents of the file.</summary>
    /// <param name="all">Every certificate in the file, including a root CA, which is not sent.</param>
    public static SslStreamCertificateContext LoadIdentity(
        string path, string? keyPath, string? password, out X509Certificate2Collection all)
    {
        CertificateFile file = Naming(path, () => Read(path, password, withKeys: true));
        X509Certificate2Collection chain = all = Naming(path, () => CertificatesOf(file));
        X509Certificate2? leaf = chain.FirstOrDefault(each => each.HasPrivateKey);
        CertificateFile keys = file;
        if (leaf is null && keyPath is not null)
            keys = Naming(keyPath, () => Read(keyPath, password, withKeys: false));

        return Naming(
            leaf is null && keyPath is not null ? $"{path} with {keyPath}" : path,
            () => SslStreamCertificateContext.Create(leaf ?? WithKey(file, keys, password), chain, offline: true));
    }

    /// <summary>The certificate and its issuers, as far as the candidates have them, whatever their dates.</summary>
    public static X509Certificate2[] ChainOf(X509Certificate2 certificate, IEnumerable<X509Certificate2> candidates)
    {
        using X509Chain chain = new() { ChainPolicy = LoadTrust(null, null) };
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(candidates.ToArray());
        chain.Build(certificate);
        return [certificate, .. chain.ChainElements.Skip(1).Select(link => link.Certificate)];
    }

    /// <summary>Reads a file of certificates or keys. It is read repeatedly, so a named pipe would block.</summary>
    /// <exception cref="IOException">The file is unreadable, empty, too large, or not a regular file.</exception>
    public static byte[] ReadBytes(string path) =>
        Directory.Exists(path) ? throw new IOException("it is a directory; name one file with all the certificates")
        : new FileInfo(path) is { Exists: true, Length: 0, LinkTarget: null }
            ? throw new IOException("it is empty, or a pipe or device; name a regular file")
        : SmallFile.ReadBytes(path);

    /// <summary>Describes a PEM block that loading the file skips; null if there is none.</summary>
    /// <exception cref="IOException">The file is unreadable, or has no known format.</exception>
    public static string? DefectOf(string path)
    {
        string? text = Naming(path, () => CertificateFile.Unwrap(ReadBytes(path)).Text);
        _ = PemBlock.ReadAll(text ?? "", out string? defect);
        return defect is null ? null : $"in {path}, {defect}";
    }

    /// <summary>The error message for a certificate that is outside its validity period.</summary>
    public static string DescribeDates(X509Certificate2 certificate) =>
        $"certificate '{certificate.Subject}' has expired or is not yet valid "
        + $"(valid from {certificate.NotBefore.ToUniversalTime():u} to {certificate.NotAfter.ToUniversalTime():u})";

    /// <summary>Whether a time is within the certificate's validity period.</summary>
    public static bool IsCurrent(X509Certificate2 certificate, DateTime now) =>
        certificate.NotBefore.ToUniversalTime() <= now.ToUniversalTime()
        && now.ToUniversalTime() <= certificate.NotAfter.ToUniversalTime();

    /// <summary>Whether the chain is valid up to and including a certificate of the truststore.</summary>
    private static bool IsAnchored(X509Chain chain)
    {
        const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;
        X509Certificate2Collection anchors = chain.ChainPolicy.CustomTrustStore;
        return chain.ChainElements
            .TakeWhile(link => link.ChainElementStatus.All(each => (each.Status & ~NoRoot) == 0))
            .TakeWhile(link => IsCurrent(link, chain))
            .Select(link => link.Certificate.RawDataMemory)
            .Any(bytes => anchors.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(bytes.Span)));
    }

    // OpenSSL does not check the dates of the last certificate of a partial chain.
    private static bool IsCurrent(X509ChainElement link, X509Chain chain) => IsCurrent(
        link.Certificate,
        chain.ChainPolicy.VerificationTimeIgnored ? DateTime.UtcNow : chain.ChainPolicy.VerificationTime);

    private static string NamesOf(X509Certificate2 certificate) => string.Join(", ", certificate.Extensions
        .OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(ip => $"{ip}"))));

    private static CertificateFile Read(string path, string? password, bool withKeys) =>
        new(ReadBytes(path), password, withKeys);

    private static CertificateFile Parse(string source, string text) =>
        Naming(source, () => new CertificateFile(Encoding.UTF8.GetBytes(text), null, withKeys: false));

    private static X509Certificate2Collection CertificatesOf(CertificateFile file)
    {
        if (file.Certificates.Count == 0 && file.Defect is { } defect)
            throw new IOException(defect);

        string found = string.Join(", ", file.Keys.Select(key => key.Label).Concat(file.Others));
        return file.Certificates.Count > 0
            ? file.Certificates
            : throw new IOException($"it contains no certificate{(found.Length > 0 ? ", only: " : "")}{found}");
    }

    private static T Naming<T>(string path, Func<T> load)
    {
        try
        {
            return load();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException or NotSupportedException or AsnContentException or FormatException)
        {
            string reason = e is AsnContentException ? "it is truncated or corrupt" : e.Message;
            throw new IOException($"cannot load {path}: {reason}", e);
        }
    }

    private static X509Certificate2 WithKey(CertificateFile chain, CertificateFile keys, string? password)
    {
        const string NoKey = "there is no private key; append it to the certificate or configure the key's file";
        if (keys.Keys.Count == 0)
            throw new IOException(keys.Defect ?? NoKey);

        X509Certificate2 leaf;
        try
        {
            leaf = PrivateKeys.Pair(chain.Certificates, keys.Keys[0], password);
        }
        catch (IOException e) when (chain.Defect is not null)
        {
            throw new IOException($"{e.Message}; {chain.Defect}", e);
        }

        // Windows cannot use a key that exists only in memory for TLS.
        return OperatingSystem.IsWindows()
            ? X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), null)
            : leaf;
    }
}
