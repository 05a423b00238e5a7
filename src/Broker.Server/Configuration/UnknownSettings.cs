using System.Text.RegularExpressions;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>Decides whether a key that the broker does not define is an error.</summary>
internal static partial class UnknownSettings
{
    /// <summary>The error, or null if the key can be ignored with a warning.</summary>
    public static string? ErrorFor(SettingText text)
    {
        string key = Normalize(text.Key);
        if (text.MayBeUnknown && IsHarmless(key, text.Value))
            return null;
        if (key == LeaderRacks.Config && !text.MayBeUnknown)
        {
            return $"{key}: all brokers must agree on it, so remove it from {text.Origin} and run "
                + $"'broker cluster config -c {key}=RACK,...'.";
        }

        if (Suggestion(text.Key) is { } meant)
            return $"{text.Key}: unknown key in {text.Origin}; did you mean {meant}?";

        // Not echoed: it may be the rest of a secret whose previous line lacks the continuation backslash.
        if (text is { MayBeUnknown: true, IsVariable: false } && !DottedName().IsMatch(text.Key))
            return $"{text.Origin}: expected key=value with a key such as node.id, or a comment that starts with #.";

        if (ConcernsSecurity(key))
            return $"{text.WrittenKey ?? text.Key}: unsupported security setting in {text.Origin}. {RemedyFor(key)}";

        return text.MayBeUnknown ? null : $"{text.Key}: unknown key in {text.Origin}; see docs/reference/settings.md.";
    }

    /// <summary>The known key that this one equals or misspells, if any.</summary>
    public static string? Suggestion(string written)
    {
        if (RetiredSetting.Find(written) is not null)
            return written;

        string key = Normalize(written);
        string listener = key.Split('.') is ["listeners", var name, _] ? name : "NAME";
        string[] known =
        [
            .. Settings.All.Select(setting => setting.Key), .. KafkaSettings.Keys,
            ListenerSettings.BindKey(listener), ListenerSettings.AdvertisedKey(listener),
        ];
        return known.Contains(key) ? key : NearestName.IsMisspelling(key, known) ? NearestName.Of(key, known) : null;
    }

    public static bool ConcernsSecurity(string key) => SecurityWord().IsMatch(key);

    private static string Normalize(string key) => key.ToLowerInvariant().Replace('_', '.').Replace('-', '.');

    /// <summary>Whether ignoring a setting that looks like a security setting weakens nothing.</summary>
    private static bool IsHarmless(string key, string value) =>
        HarmlessKey().IsMatch(key)
        || (KafkaDefaultClass().IsMatch(value) && key.EndsWith(".class", StringComparison.Ordinal))
        || (value.Length == 0 && UnsetByDefault().IsMatch(key));

    private static string RemedyFor(string key) => key switch
    {
        _ when key.Split('.') is [.., "ssl", "truststore", "certificates"] =>
            "Save the certificates in a PEM file, and set ssl.truststore.location instead.",
        _ when key.Split('.') is [.., "ssl", "keystore", "key"] or [.., "ssl", "keystore", "certificate", "chain"] =>
            "Save the key and its certificates in one PEM file, and set ssl.keystore.location instead.",
        _ when key.EndsWith("callback.handler.class", StringComparison.Ordinal) =>
            "Plugins cannot be loaded; remove it, and use 'broker user set' or the sasl.oauthbearer.* settings.",
        _ when key.EndsWith("principal.builder.class", StringComparison.Ordinal) =>
            "Plugins cannot be loaded; remove it, and map certificates with ssl.principal.mapping.rules.",
        _ when key.Contains("policy.class", StringComparison.Ordinal) =>
            "Plugins cannot be loaded; remove it, and restrict changes with ACLs.",
        _ when key.Split('.').Any(word => word is "gssapi" or "delegation") =>
            "There is no Kerberos and no delegation token; remove it, and use SCRAM, OAUTHBEARER or certificates.",
        _ => "Ignoring it could leave the broker unprotected; replace or remove it (see docs/operate/security.md).",
    };

    // A broker's own logins, JVM internals, keys that only clients read, and the credentials of other systems.
    [GeneratedRegex(@"^(listener\.name\..+?\.)?(sasl\.(mechanisms?(\.inter\.broker\.protocol|\.controller\.protocol)?"
        + @"|login\..+|client\.callback\.handler\.class|kerberos\..+|oauthbearer\.token\.endpoint\.url"
        + @"|oauthbearer\.jwks\.endpoint\.retry\..+)|security\.(protocol|providers)"
        + @"|ssl\.(protocol|provider|secure\.random\.implementation|(key|trust)manager\.algorithm))$"
        + @"|^listener\.name\..+\.ssl\.endpoint\.identification\.algorithm$|^(tls\.type|client\.sasl\.mechanisms?)$"
        + @"|^(zookeeper|jmx|log4j|confluent\.(telemetry|metrics|monitoring|license|support))\.")]
    private static partial Regex HarmlessKey();

    [GeneratedRegex(@"^org\.apache\.kafka\.common\.security\.(authenticator\.DefaultKafkaPrincipalBuilder"
        + @"|oauthbearer\.(secured\.)?OAuthBearerValidatorCallbackHandler)$")]
    private static partial Regex KafkaDefaultClass();

    [GeneratedRegex(@"(\.class(\.name)?|ssl\.cipher\.suites|\.secret\.key)$")]
    private static partial Regex UnsetByDefault();

    [GeneratedRegex(@"^[\w-]+(\.[\w-]+)+$")]
    private static partial Regex DottedName();

    [GeneratedRegex(@"ssl|tls|sasl|secur|auth|principal|\bacls?\b|super\.user|jaas|password|secret|keystore|truststore"
        + @"|encrypt|audit|delegation\.token|policy\.class")]
    private static partial Regex SecurityWord();
}
