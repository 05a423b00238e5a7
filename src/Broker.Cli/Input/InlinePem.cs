using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace Broker.Cli.Input;

/// <summary>Loads PEM text from a properties file, where continuation lines have removed the line breaks.</summary>
internal static partial class InlinePem
{
    /// <exception cref="CryptographicException">The text has no valid certificate.</exception>
    public static X509Certificate2Collection Certificates(string text)
    {
        X509Certificate2Collection all = [];
        all.ImportFromPem(Restore(text));
        return all.Count > 0 ? all : throw new CryptographicException("It contains no PEM certificate.");
    }

    /// <exception cref="CryptographicException">The key is missing, invalid or another certificate's.</exception>
    public static SslStreamCertificateContext Identity(string chain, string key, string? password)
    {
        X509Certificate2Collection all = Certificates(chain);
        try
        {
            X509Certificate2 leaf = key.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
                ? X509Certificate2.CreateFromEncryptedPem(Restore(chain), Restore(key), password)
                : X509Certificate2.CreateFromPem(Restore(chain), Restore(key));

            // Windows cannot use a key that exists only in memory for TLS.
            if (OperatingSystem.IsWindows())
                leaf = X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), null);
            return SslStreamCertificateContext.Create(leaf, all, offline: true);
        }
        catch (ArgumentException e)
        {
            throw new CryptographicException("The key does not belong to the first certificate.", e);
        }
    }

    private static string Restore(string text) => Boundary().Replace(text, "\n$0\n");

    [GeneratedRegex("-----(BEGIN|END) [A-Z0-9 ]+-----")]
    private static partial Regex Boundary();
}
