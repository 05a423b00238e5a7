using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

/// <summary>Takes Kafka's JAAS settings out of a list, and derives users and the peer secret.</summary>
internal sealed partial class KafkaLogins
{
    public const string Key = "sasl.jaas.config";

    private const string Mechanisms = "sasl.enabled.mechanisms";
    private const string UserPrefix = "user_";
    private const string Plain = "PlainLoginModule";
    private const string Scram = "ScramLoginModule";

    /// <summary>Brokers of all releases must derive the same secret.</summary>
    private const int SecretIterations = 100_000;

    private readonly SettingList _settings;
    private readonly SettingErrors _errors;
    private readonly List<string> _warnings;

    /// <summary>The listener is empty for an entry that applies to all.</summary>
    private readonly List<(string Listener, JaasEntry Entry, SettingText Source)> _entries = [];

    public KafkaLogins(SettingList settings, SettingErrors errors, List<string> warnings)
    {
        (_settings, _errors, _warnings) = (settings, errors, warnings);
        foreach (string key in settings.All.Select(text => text.Key).Where(key => JaasKey().IsMatch(key)).ToArray())
        {
            if (settings.Take(key) is not { } source)
                continue;

            if (JaasEntry.Parse(source.Value) is { } entries
                && entries.TrueForAll(entry => entry.Module is Plain or Scram or "OAuthBearerLoginModule"))
            {
                string listener = JaasKey().Match(key).Groups["listener"].Value.ToLowerInvariant();
                _entries.AddRange(entries.Select(entry => (listener, entry, source)));
            }
            else
                errors.AddInvalid(source, $"{Plain}, {Scram} or OAuthBearerLoginModule, in JAAS syntax");
        }
    }

    /// <summary>Sets <c>peer.secret</c> from the first login that Kafka's nodes use on these listeners.</summary>
    /// <returns>False if there is no such login.</returns>
    public bool DerivePeerSecret(IEnumerable<string> listeners)
    {
        foreach ((_, JaasEntry entry, SettingText source) in listeners.SelectMany(EntriesOf))
        {
            if (LoginOf(entry) is not var (user, password))
                continue;

            byte[] salt = Encoding.UTF8.GetBytes($"broker-jaas {user}");
            byte[] secret = Rfc2898DeriveBytes.Pbkdf2(
                password, salt, SecretIterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);
            _settings.AddDefault(source, "peer.secret", Convert.ToHexString(secret));
            _warnings.Add($"peer.secret is derived from the login in {source.Origin}, which must be the same on all "
                + "brokers. Set peer.secret to choose another.");
            return true;
        }

        return false;
    }

    /// <param name="listeners">The client listeners that use SASL.</param>
    public void DeriveUsers(string[] listeners, string? interBroker, Dictionary<string, string> passwords)
    {
        if (listeners.Length == 0)
            return;

        // Users are valid on every listener here, so those that only brokers could use in Kafka are left out.
        string[] outer = listeners.Length > 1 ? [.. listeners.Where(name => name != interBroker)] : listeners;
        List<(string User, string Password, SettingText Source)> users =
        [
            .. from each in outer.SelectMany(EntriesOf)
               where each.Entry.Module == Plain
               from option in each.Entry.Options
               where option.Key.StartsWith(UserPrefix, StringComparison.Ordinal) && option.Value.Length > 0
               select (option.Key[UserPrefix.Length..], option.Value, each.Source),
            .. from each in listeners.SelectMany(EntriesOf)
               let login = each.Entry.Module == Scram ? LoginOf(each.Entry) : null
               where login is not null
               select (login.Value.User, login.Value.Password, each.Source),
        ];
        users.ForEach(each => passwords.TryAdd(each.User, each.Password));
        if (users.Count > 0 && outer.Length > 1 && _entries.Exists(each => outer.Contains(each.Listener)))
        {
            _warnings.Add("JAAS users can log in on every SASL listener, not only on the one that defines them: "
                + $"{string.Join(", ", passwords.Keys)}.");
        }

        if (_settings.Find("sasl.bootstrap.user") is not null)
            return;
        if (users.Count == 0)
        {
            // These keys mark a file from Kafka, whose users were defined somewhere else.
            bool isKafkas = _entries.Count > 0 || _settings.Find("sasl.mechanism.inter.broker.protocol") is not null;
            if (isKafkas && !listeners.Any(AcceptsTokens))
            {
                _errors.Add("sasl.bootstrap.user", "no user is defined, so nobody could log in. Set it and "
                    + "sasl.bootstrap.password; they replace kafka-storage --add-scram and a separate JAAS file.");
            }

            return;
        }

        string[] superUsers = _settings.Find("super.users")?.Value.Split(';', StringSplitOptions.TrimEntries) ?? [];
        (string first, string password, SettingText source) =
            users.OrderBy(each => !superUsers.Contains($"User:{each.User}")).First();
        _settings.AddDefault(source, "sasl.bootstrap.user", first);
        _settings.AddDefault(source, "sasl.bootstrap.password", password);
    }

    private static (string User, string Password)? LoginOf(JaasEntry entry) =>
        entry.Options.GetValueOrDefault("username") is { Length: > 0 } user
        && entry.Options.GetValueOrDefault("password") is { Length: > 0 } password
            ? (user, password)
            : null;

    private bool AcceptsTokens(string listener) =>
        (_settings.Find($"listener.name.{listener}.{Mechanisms}") ?? _settings.Find(Mechanisms))
            ?.Value.Contains("OAUTHBEARER", StringComparison.Ordinal) == true;

    /// <summary>As in Kafka, a listener's own entries replace the shared ones.</summary>
    private IEnumerable<(string Listener, JaasEntry Entry, SettingText Source)> EntriesOf(string listener)
    {
        string scope = _entries.Exists(each => each.Listener == listener) ? listener : "";
        return _entries.Where(each => each.Listener == scope);
    }

    [GeneratedRegex(
        @"^(listener\.name\.(?<listener>.+?)\.((plain|scram.sha.(256|512)|oauthbearer)\.)?)?sasl\.jaas\.config$")]
    private static partial Regex JaasKey();
}
