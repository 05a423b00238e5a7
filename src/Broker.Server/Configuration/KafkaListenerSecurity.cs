namespace Broker.Server.Configuration;

/// <summary>Carries over the security protocols of Kafka's listeners. None may fall back to plaintext.</summary>
internal static class KafkaListenerSecurity
{
    private const string MapKey = "listener.security.protocol.map";
    private const string PeerKey = "security.inter.broker.protocol";
    private const string Plaintext = "PLAINTEXT";

    private static readonly string[] Protocols = [Plaintext, "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

    /// <param name="clients">The client listeners that <c>listeners</c> names, in lower case.</param>
    public static void Translate(SettingList settings, string[] clients, string controller, List<string> errors)
    {
        SettingText? interBroker = settings.Find("inter.broker.listener.name");
        if ((settings.Find("listeners") ?? interBroker ?? settings.Find("controller.listener.names")) is not { } source)
            return;

        Dictionary<string, string> map = ReadMap(settings, errors);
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
        bool hasSecret = settings.All.Any(text => text is { Key: "peer.secret" or "peer.secret.file", Value: not "" });
        foreach (string name in peers.Where(name => map.GetValueOrDefault(name, Plaintext) != Plaintext))
        {
            bool allowsSecret = map[name] == "SASL_PLAINTEXT";
            if (map[name] == "SSL")
                settings.AddDefault(source, PeerKey, "SSL");
            if (Upper(settings.Find(PeerKey)?.Value ?? Plaintext) == Plaintext && !(allowsSecret && hasSecret))
            {
                errors.Add($"{PeerKey}: listener {Upper(name)} uses {map[name]} between nodes. "
                    + $"Brokers authenticate each other with certificates: set {PeerKey}=SSL."
                    + (allowsSecret ? " Without TLS, set peer.secret instead." : ""));
            }
        }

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
        settings.ReplacePrefix($"listener.name.{controller}.", "listener.name.peer.");
    }

    private static Dictionary<string, string> ReadMap(SettingList settings, List<string> errors)
    {
        var map = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string item in settings.Items(MapKey))
        {
            if (item.Split(':', StringSplitOptions.TrimEntries) is not [var name, var protocol]
                || !Protocols.Contains(Upper(protocol))
                || !map.TryAdd(name.ToLowerInvariant(), Upper(protocol)))
            {
                errors.Add(settings.Find(MapKey)!.Value.Invalid(
                    $"one NAME:PROTOCOL per listener, with {string.Join(", ", Protocols)}"));
                break;
            }
        }

        return map;
    }

    private static string Upper(string name) => name.ToUpperInvariant();
}
