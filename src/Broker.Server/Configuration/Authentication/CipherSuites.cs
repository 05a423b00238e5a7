using System.Net.Security;
using System.Security.Authentication;
using static System.Net.Security.TlsCipherSuite;

namespace Broker.Server.Configuration.Authentication;

/// <summary>The cipher suites that <c>ssl.cipher.suites</c> can select: AEAD ciphers with forward secrecy.</summary>
internal static class CipherSuites
{
    private static readonly TlsCipherSuite[] OfTls13 =
        [TLS_AES_128_GCM_SHA256, TLS_AES_256_GCM_SHA384, TLS_CHACHA20_POLY1305_SHA256];

    private static readonly TlsCipherSuite[] Known =
    [
        .. OfTls13,
        TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    ];

    public static string Allowed => $"a list of {string.Join(", ", Known)}, or empty";

    /// <summary>Null if a name is unknown.</summary>
    public static IReadOnlyList<TlsCipherSuite>? Parse(string text)
    {
        int[] places =
        [
            .. from name in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
               select Array.FindIndex(Known, suite => $"{suite}" == name),
        ];
        return places.Contains(-1) ? null : [.. places.Distinct().Select(place => Known[place])];
    }

    /// <summary>Whether a handshake can succeed with such a key. Only the suites of TLS 1.2 name its type.</summary>
    public static bool FitKey(IReadOnlyList<TlsCipherSuite> suites, SslProtocols enabled, bool isRsa) =>
        suites.Count == 0 || enabled.HasFlag(SslProtocols.Tls13)
        || suites.Except(OfTls13).Any(suite => $"{suite}".Contains("_RSA_", StringComparison.Ordinal) == isRsa);

    /// <summary>The enabled TLS versions that have one of the suites. An empty list restricts nothing.</summary>
    public static SslProtocols Restrict(SslProtocols enabled, IReadOnlyList<TlsCipherSuite> suites) => suites.Count == 0
        ? enabled
        : enabled & suites.Aggregate(
            SslProtocols.None, (all, each) => all | (OfTls13.Contains(each) ? SslProtocols.Tls13 : SslProtocols.Tls12));
}
