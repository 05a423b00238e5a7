using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>Carries over the security protocols of Kafka's listeners. None may fall back to plaintext.</summary>
internal sealed class KafkaListenerSecurity(SettingList settings, SettingErrors errors, List<string> warnings)
{
    private const string MapKey = "listener.security.protocol.map";
    private const string PeerKey = "security.inter.broker.protocol";
    private const string Plaintext = "PLAINTEXT";
    private const string SaslPlaintext = "SASL_PLAINTEXT";
    private const string SaslSsl = "SASL_SSL";
    private const string Keystore = "ssl.keystore.location";
    private const string PeerPrefix = "listener.name.peer.";

    private static readonly string[] Protocols = [Plaintext, "SSL", SaslPlaintext, SaslSsl];

    /// <param name="clients">The client listeners that <c>listeners</c> names, in lower case.</param>
    public void Translate(string[] clients, string controller, SettingValues values)
    {
        SettingText? interBroker = settings.Find("inter.broker.listener.name");
        if ((settings.Find("listeners") ?? interBroker ?? settings.Find("controller.listener.names")) is not { } source)
            return;

        Dictionary<string, string> map = ReadMap();
        if (map.Values.All(protocol => protocol == Plaintext))
            map.TryAdd(controller, Protocols.Contains(Upper(controller)) ? Upper(controller) : Plaintext);
        foreach (string protocol in Protocols)
            map.TryAdd(protocol.ToLowerInvariant(), protocol);

        bool hasController = settings.Find("controller.listener.names") is not null
            || settings.All.Any(text => text is { Key: "peer.bind", WrittenKey: "listeners" });
        string[] peers = [.. new[] { hasController ? controller : null, interBroker?.Value.ToLowerInvariant() }
            .OfType<string>()];
        errors.AddRange(clients.Union(peers).Except(map.Keys).Select(name =>
            $"{MapKey}: no protocol for listener {Upper(name)}; add {Upper(name)}:SSL or another protocol."));
        var logins = new KafkaLogins(settings, errors, warnings);
        SettingText? written = settings.Take(PeerKey);
        string? interBrokerName = (interBroker ?? written)?.Value.ToLowerInvariant();
        if (written is { } sasl && Upper(sasl.Value) is SaslSsl or SaslPlaintext)
            peers = [.. peers.Append(sasl.Value.ToLowerInvariant()).Distinct()];
        else if (written is { } own)
            settings.AddDefault(own, PeerKey, own.Value);
        SecurePeers(source, peers, map, logins);
        string[] saslClients = [.. clients.Where(name => map.GetValueOrDefault(name) is SaslSsl or SaslPlaintext)];
        logins.DeriveUsers(saslClients, interBrokerName, values.JaasUsers);
        if ((settings.Find("listeners"), settings.Find("advertised.listeners"))
            is ({ IsAssumed: false }, _) or (_, { IsAssumed: false }))
        {
            values.DeclaredPlaintext.UnionWith(clients.Where(name => map.GetValueOrDefault(name) == Plaintext));
            if ((hasController || interBrokerName is not null)
                && peers.All(name => map.GetValueOrDefault(name) == Plaintext))
            {
                values.DeclaredPlaintext.Add(InsecurePorts.Peer);
            }
        }

        MoveOverrides(map, clients, controller, peers);

        // Kafka's map may list unused names. With listeners.NAME.bind, plaintext by default, one may be a typo.
        bool keepsUnused = settings.All.Any(text =>
            ListenerSettings.Match(text.Key) is { } listener && !clients.Contains(listener.Name));
        string used = string.Join(',', map
            .Where(entry => entry.Key != controller && (entry.Key, entry.Value) is not ("plaintext", Plaintext))
            .Where(entry => settings.Find(ListenerSettings.BindKey(entry.Key)) is not null
                || (keepsUnused && Upper(entry.Key) != entry.Value))
            .Select(entry => $"{entry.Key}:{entry.Value}"));
        source = settings.Find(MapKey) ?? source;
        settings.Remove(MapKey);
        if (used.Length > 0)
            settings.AddDefault(source, MapKey, used);
    }

    /// <summary>Peers do not use SASL. TLS becomes mutual TLS, and SASL without TLS becomes a shared secret.</summary>
    private void SecurePeers(SettingText source, string[] peers, Dictionary<string, string> map, KafkaLogins logins)
    {
        if (Array.Find(peers, name => map.GetValueOrDefault(name) is "SSL" or SaslSsl) is { } encrypted)
        {
            if (settings.Find(PeerKey) is null)
            {
                settings.AddDefault(source, PeerKey, "SSL");
                if (map[encrypted] == SaslSsl && settings.Find("peer.ssl.principals") is null)
                {
                    warnings.Add($"Brokers authenticate each other with their certificates instead of {SaslSsl}. "
                        + "Unless all have the same subject, list the subjects in peer.ssl.principals.");
                }
            }
            else if (Upper(settings.Find(PeerKey)!.Value.Value) == Plaintext)
            {
                errors.Add(PeerKey, $"listener {Upper(encrypted)} uses {map[encrypted]} between nodes. "
                    + $"Brokers authenticate each other with certificates: set {PeerKey}=SSL.");
            }

            return;
        }

        string[] authenticated = Array.FindAll(peers, name => map.GetValueOrDefault(name) == SaslPlaintext);
        if (authenticated.Length > 0 && Upper(settings.Find(PeerKey)?.Value ?? Plaintext) == Plaintext
            && (settings.Find("peer.secret") ?? settings.Find("peer.secret.file")) is null
            && !logins.DerivePeerSecret(authenticated))
        {
            errors.Add("peer.secret", $"listener {Upper(authenticated[0])} uses {SaslPlaintext} between nodes, which "
                + $"brokers replace with a shared secret: set peer.secret, or set {PeerKey}=SSL.");
        }
    }

    /// <summary>Gives the peer listener its stores, and drops the overrides of listeners on other nodes.</summary>
    private void MoveOverrides(Dictionary<string, string> map, string[] clients, string controller, string[] peers)
    {
        settings.ReplacePrefix($"listener.name.{controller}.", PeerPrefix);
        string? encrypted = Array.Find(peers, name => map.GetValueOrDefault(name) is "SSL" or SaslSsl);
        bool lends = (settings.Find(Keystore) ?? settings.Find(PeerPrefix + Keystore)) is null;
        foreach (SettingText text in settings.All.Where(text => text.MayBeUnknown).ToArray())
        {
            if (text.Key.Split('.', 4) is not ["listener", "name", var name, var key])
                continue;

            if (lends && name == encrypted && key.Split('.') is ["ssl", "keystore" or "key" or "truststore", _])
                settings.AddDefault(text, PeerPrefix + key, text.Value);
            bool isElsewhere = map.ContainsKey(name) && !clients.Contains(name)
                && settings.Find(ListenerSettings.BindKey(name)) is null;
            if (isElsewhere || (name == "peer" && key.StartsWith("sasl.enabled.", StringComparison.Ordinal)))
                settings.Remove(text.Key);
        }
    }

    private Dictionary<string, string> ReadMap()
    {
        var map = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string item in settings.Items(MapKey))
        {
            if (item.Split(':', StringSplitOptions.TrimEntries) is not [var name, var protocol]
                || !Protocols.Contains(Upper(protocol))
                || !map.TryAdd(name.ToLowerInvariant(), Upper(protocol)))
            {
                errors.AddInvalid(
                    settings.Find(MapKey)!.Value,
                    $"one NAME:PROTOCOL per listener, with {string.Join(", ", Protocols)}");
                break;
            }
        }

        return map;
    }

    private static string Upper(string name) => name.ToUpperInvariant();
}
