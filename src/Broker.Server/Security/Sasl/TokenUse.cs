using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Broker.Server.Security.Sasl;

/// <summary>
/// Decides whether a validly signed JWT may be used to log in (RFC 8725, section 3.11). Providers label their access
/// tokens in many ways, so only kinds with a known other purpose are refused. The console can log in with ID tokens.
/// </summary>
internal static class TokenUse
{
    private const string CertificateBinding = "x5t#S256";

    /// <summary>Media types without <c>+jwt</c>, and the values that providers put into a claim.</summary>
    private static readonly HashSet<string> OtherKinds = new(StringComparer.OrdinalIgnoreCase)
    {
        "logout", "logout_token", "secevent", "dpop", "token-introspection", "oauth-authz-req", "client-authentication",
        "oauth-client-attestation", "oauth-client-attestation-pop", "authorization-grant", "oauth-id-jag", "userinfo",
        "entity-statement", "trust-mark", "jwk-set", "statuslist", "kb", "vc", "vp", "sd-jwt", "vc+sd-jwt", "dc+sd-jwt",
        "rt", "refresh", "refresh_token", "refresh-token", "offline", "authorization_code", "Serialized-ID",
        "InitialAccessToken", "RegistrationAccessToken", "reset-credentials", "verify-email", "execute-actions",
    };

    private static readonly string[] KindClaims = ["typ", "token_use", "token_type"];

    /// <summary>The members of <c>cnf</c> whose proof the broker cannot check (RFC 7800, RFC 9449).</summary>
    private static readonly string[] KeyBindings = ["jkt", "jwk", "jwe", "jku", "kid", "tbh", "x5t"];

    /// <summary>Why the token is refused; null if it is accepted.</summary>
    /// <param name="certificate">The client's TLS certificate, if it presented one.</param>
    public static string? Check(JsonElement header, JsonElement claims, X509Certificate? certificate)
    {
        if (Member(header, "crit") is not null)
            return "the token's 'crit' header requires an extension that the broker does not support";

        JsonElement? binding = Member(claims, "cnf");
        if (KeyBindings.Any(name => Member(binding, name) is not null))
            return "the token is bound to a key (DPoP), whose proof the broker cannot check; request a bearer token";
        if (Member(binding, CertificateBinding) is { } bound && !IsThumbprint(bound.ToString(), certificate))
            return "the token is bound to a client certificate that this connection did not present";

        foreach (JsonElement? label in KindClaims.Select(name => Member(claims, name)).Prepend(Member(header, "typ")))
        {
            if (OtherKinds.TryGetValue(KindOf($"{label}"), out string? kind))
                return $"the token has the type '{kind}'; use a bearer access token";
        }

        // A type is optional for logout tokens and other security events, which name each event by a URI (RFC 8417).
        return Member(claims, "events") is { ValueKind: JsonValueKind.Object } events
            && events.EnumerateObject().Any(each => Uri.IsWellFormedUriString(each.Name, UriKind.Absolute)
                && each.Value.ValueKind == JsonValueKind.Object)
            ? "the token reports a security event, such as a logout; use an access token"
            : null;
    }

    private static bool IsThumbprint(string text, X509Certificate? certificate) => certificate is not null
        && text.TrimEnd('=') == Base64Url.EncodeToString(certificate.GetCertHash(HashAlgorithmName.SHA256));

    private static string KindOf(string label) => label.Split(';')[0].Trim()
        .Replace("application/", "", StringComparison.OrdinalIgnoreCase)
        .Replace("+jwt", "", StringComparison.OrdinalIgnoreCase);

    private static JsonElement? Member(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } members && members.TryGetProperty(name, out JsonElement value)
        && value.ValueKind != JsonValueKind.Null
            ? value
            : null;
}
