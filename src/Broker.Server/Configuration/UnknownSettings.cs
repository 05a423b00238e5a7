using System.Text.RegularExpressions;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>Decides whether a key that the broker does not define is an error.</summary>
internal static partial class UnknownSettings
{
    /// <summary>The error, or null if the key can be ignored with a warning.</summary>
    public static string? ErrorFor(SettingText text)
    {
        string key = text.Key.ToLowerInvariant().Replace('_', '.').Replace('-', '.');
        string listener = key.Split('.') is ["listeners", var name, _] ? name : "NAME";
        string[] known =
        [
            .. Settings.All.Select(setting => setting.Key), .. KafkaSettings.Keys,
            ListenerSettings.BindKey(listener), ListenerSettings.AdvertisedKey(listener),
        ];
        if (known.Contains(key) || NearestName.IsMisspelling(key, known))
            return $"{text.Key}: unknown key in {text.Origin}; did you mean {NearestName.Of(key, known)}?";

        // Not echoed: it may be the rest of a secret whose previous line lacks the continuation backslash.
        if (text.MayBeUnknown && !DottedName().IsMatch(text.Key))
            return $"{text.Origin}: expected key=value with a key such as node.id, or a comment that starts with #.";

        if (ConcernsSecurity(key))
        {
            return $"{text.Key}: unsupported security setting in {text.Origin}. Ignoring it could leave the broker "
                + "unprotected; replace or remove it (see docs/security.md).";
        }

        return text.MayBeUnknown ? null : $"{text.Key}: unknown key in {text.Origin}; see docs/configuration.md.";
    }

    public static bool ConcernsSecurity(string key) => SecurityWord().IsMatch(key);

    [GeneratedRegex(@"^[\w-]+(\.[\w-]+)+$")]
    private static partial Regex DottedName();

    [GeneratedRegex(@"ssl|tls|sasl|secur|auth|principal|\bacls?\b|super\.user|jaas|password|secret|keystore|truststore"
        + @"|encrypt|audit|delegation\.token|policy\.class|^config\.providers")]
    private static partial Regex SecurityWord();
}
