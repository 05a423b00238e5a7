using System.Text.RegularExpressions;
using Broker.Protocol.Input;

namespace Broker.Server.Configuration;

/// <summary>
/// Reads the <c>KAFKA_*</c> variables of the Apache, Confluent and Bitnami container images, and supplies what those
/// images derive or default.
/// </summary>
internal sealed partial class KafkaVariables(Func<string, byte[]> readFile, SettingErrors errors, List<string> warnings)
{
    private const string Prefix = "KAFKA_";
    private const string BitnamiPrefix = "KAFKA_CFG_";
    private const string SecretsDirectory = "/etc/kafka/secrets/";
    private const string Voters = "controller.quorum.voters";

    private static readonly SettingText Default =
        new("", "", "the defaults for KAFKA_* variables") { IsAssumed = true };

    /// <summary>One of these makes an environment a broker's. Clients and Kubernetes set other variables.</summary>
    private static readonly string[] Identifying =
        ["node.id", "broker.id", "process.roles", "listeners", "advertised.listeners", "advertised.host.name", Voters];

    /// <summary>The spellings of each required setting.</summary>
    private static readonly string[][] Required =
    [
        ["broker.id", "node.id"], ["data.dir", "log.dirs", "log.dir"],
        ["metadata.voters", Voters, "controller.quorum.bootstrap.servers"],
    ];

    /// <summary>Does not read the variables if the other sources are complete, so that they cannot interfere.</summary>
    /// <param name="others">The settings of the file, <c>BROKER__*</c> variables and the command line.</param>
    /// <returns>Defaults, which every source overrides, and the variables' own settings.</returns>
    public (IReadOnlyList<SettingText> Defaults, IReadOnlyList<SettingText> Settings) Read(
        IEnumerable<KeyValuePair<string, string>> environment, IReadOnlyList<SettingText> others)
    {
        var settings = new SettingList(Parse(environment));
        if (!Identifies(settings))
            return ([], []);
        if (Required.All(names => others.Any(text => names.Contains(text.Key))))
        {
            warnings.Add("The KAFKA_* variables are ignored, because the node id, the data directory and the voters "
                + "are all set elsewhere. Override settings with BROKER__* variables or --set.");
            return ([], []);
        }

        bool isBitnami = settings.All.Any(text => text.Origin.Contains(BitnamiPrefix, StringComparison.Ordinal));
        ReadSecretFiles(settings);
        ReadJaasFile(settings);
        ReadBitnamiUsers(settings);
        DropMisspellings(settings);
        var all = new SettingList([.. settings.All, .. others]);
        return (Defaults(all, isBitnami), settings.All);
    }

    public static bool ConfigureBroker(IEnumerable<KeyValuePair<string, string>> environment) =>
        Identifies(new SettingList(Parse(environment)));

    private static bool Identifies(SettingList settings) => Identifying.Any(key => settings.Find(key) is not null);

    // Compose turns an unset ${VARIABLE} into an empty value. Only the host name check gives that a meaning.
    private static IEnumerable<SettingText> Parse(IEnumerable<KeyValuePair<string, string>> environment) => environment
        .Where(variable => variable.Key.StartsWith(Prefix, StringComparison.Ordinal))
        .OrderBy(variable => variable.Key.StartsWith(BitnamiPrefix, StringComparison.Ordinal))
        .ThenBy(variable => variable.Key, StringComparer.Ordinal)
        .Select(variable =>
            new SettingText(KeyOf(variable.Key), variable.Value.Trim(), $"environment variable {variable.Key}")
            {
                MayBeUnknown = true,
                IsVariable = true,
            })
        .Where(text => text.Value.Length > 0 || text.Key.EndsWith(".algorithm", StringComparison.Ordinal));

    private static string KeyOf(string variable) =>
        variable[(variable.StartsWith(BitnamiPrefix, StringComparison.Ordinal) ? BitnamiPrefix : Prefix).Length..]
            .ToLowerInvariant().Replace('_', '.').Replace("...", "-", StringComparison.Ordinal)
            .Replace("..", "_", StringComparison.Ordinal);

    private static void ReadBitnamiUsers(SettingList settings)
    {
        if (settings.Take("certificate.password") is { } password)
        {
            settings.AddDefault(password, "ssl.keystore.password", password.Value);
            settings.AddDefault(password, "ssl.truststore.password", password.Value);
        }

        if (settings.Take("tls.client.auth") is { } clientAuth)
            settings.AddDefault(clientAuth, "ssl.client.auth", clientAuth.Value);

        SettingText? users = settings.Take("client.users");
        SettingText? passwords = settings.Take("client.passwords");
        SettingText? interBroker = settings.Take("inter.broker.password");
        SettingText? peer = settings.Take("controller.password") ?? interBroker;
        if ((passwords ?? peer) is not { } source)
            return;

        IEnumerable<string> options = (users?.Value ?? "user").Split(',', ';').Zip(
            passwords?.Value.Split(',', ';') ?? [], (user, secret) => JaasEntry.Option($"user_{user.Trim()}", secret));
        if (peer is { } login)
            options = [.. options, JaasEntry.Option("username", "peer"), JaasEntry.Option("password", login.Value)];
        settings.AddDefault(source, KafkaLogins.Key, $"PlainLoginModule required {string.Join(' ', options)};");
        settings.AddDefault(source, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    }

    private void ReadSecretFiles(SettingList settings)
    {
        foreach (string store in (string[])["keystore", "truststore", "key"])
        {
            if (settings.Take($"ssl.{store}.filename") is { } name)
                settings.AddDefault(name, $"ssl.{store}.location", SecretsDirectory + name.Value);
            if (settings.Take($"ssl.{store}.credentials") is { } file
                && ReadText(file, SecretsDirectory + file.Value) is { } password)
            {
                settings.AddDefault(file, $"ssl.{store}.password", password.TrimEnd('\r', '\n'));
            }
        }
    }

    private void ReadJaasFile(SettingList settings)
    {
        if (settings.Find("opts") is { } options && JaasFileOption().Match(options.Value) is { Success: true } path
            && ReadText(options, path.Groups[1].Value) is { } content)
        {
            foreach ((string listener, string entries) in JaasEntry.ServerSections(content))
            {
                string prefix = listener.Length == 0 ? "" : $"listener.name.{listener}.";
                settings.AddDefault(options, prefix + KafkaLogins.Key, entries);
            }
        }
    }

    // Kafka ignores them, so working Compose files contain them.
    private void DropMisspellings(SettingList settings)
    {
        foreach (SettingText text in settings.All.ToArray())
        {
            if (UnknownSettings.Suggestion(text.Key) is { } meant && meant != text.Key
                && !UnknownSettings.ConcernsSecurity(meant) && !UnknownSettings.ConcernsSecurity(text.Key))
            {
                warnings.Add($"{text.Key} in {text.Origin} is unknown and has no effect; did you mean {meant}?");
                settings.Remove(text.Key);
            }
        }
    }

    private List<SettingText> Defaults(SettingList all, bool isBitnami)
    {
        List<SettingText> defaults = [Of("auto.create.topics.enable", "true")];
        if (IsMissing(Required[0]))
            defaults.Add(Of("node.id", "1"));
        if (IsMissing(Required[1]))
        {
            defaults.Add(Of("log.dirs", isBitnami ? "/bitnami/kafka/data" : "/var/lib/kafka/data"));
            warnings.Add($"log.dirs is not set, so data is stored in {defaults[^1].Value}. Mount a volume there.");
        }

        string? advertised = all.Find("advertised.listeners")?.Value;
        if (!all.All.Any(text => text.Key == "listeners" || ListenerSettings.Match(text.Key) is not null))
            defaults.Add(Of("listeners", Host().Replace(advertised ?? "PLAINTEXT://:9092", "://:")));
        if (advertised is null && all.Find("advertised.host.name") is { } host)
        {
            string port = all.Find("advertised.port")?.Value ?? "9092";
            defaults.Add(Of("advertised.listeners", $"PLAINTEXT://{host.Value}:{port}"));
        }

        if (IsMissing(Required[2]))
            defaults.AddRange(SoleVoter(all, isBitnami));
        return defaults;

        bool IsMissing(string[] names) => names.All(name => all.Find(name) is null);
    }

    /// <summary>The brokers of a ZooKeeper cluster must not each start a cluster of their own.</summary>
    private SettingText[] SoleVoter(SettingList all, bool isBitnami)
    {
        string id = (all.Find("node.id") ?? all.Find("broker.id"))?.Value ?? "1";

        // A single Kafka broker needs a replication factor of 1 for its offsets, which only some images default to.
        bool isAlone = all.Find(Settings.OffsetsReplicas.Key) is { } replicas
            ? replicas.Value == "1"
            : isBitnami || all.Find("zookeeper.connect") is null || all.Find("broker.id") is null;
        if (!isAlone || id is not ("0" or "1") || all.Find("process.roles") is { Value: "broker" })
        {
            errors.Add(Settings.Voters.Key, "there is no ZooKeeper, so the brokers need a quorum. Set "
                + "KAFKA_CONTROLLER_QUORUM_VOTERS on every broker, with one ID@HOST:9192 for each, comma-separated.");
            return [];
        }

        warnings.Add("No quorum voters are set, so this broker is a cluster of its own. For several brokers, set "
            + "KAFKA_CONTROLLER_QUORUM_VOTERS on each before its first start.");
        string name = all.Find("controller.listener.names")?.Value ?? "CONTROLLER";
        string? address = all.Items("listeners").Select(listener => listener.Split("://"))
            .FirstOrDefault(parts => parts[0].Equals(name, StringComparison.OrdinalIgnoreCase))?[^1];
        return address is null
            ? [Of(Voters, $"{id}@127.0.0.1:9192"), Of(Settings.PeerBind.Key, "127.0.0.1:9192")]
            : [Of(Voters, $"{id}@{Wildcard().Replace(address, "localhost:")}")];
    }

    private static SettingText Of(string key, string value) => Default with { Key = key, Value = value };

    private string? ReadText(SettingText source, string path)
    {
        try
        {
            return InputText.Decode(readFile(path), path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            errors.Add($"{source.Origin}: cannot read {path}; mount the file, readable by this user. {e.Message}");
            return null;
        }
    }

    [GeneratedRegex("""-Djava\.security\.auth\.login\.config=+["']?([^\s"']+)""")]
    private static partial Regex JaasFileOption();

    [GeneratedRegex(@"://(\[[^\]]*\]|[^:,]*):")]
    private static partial Regex Host();

    [GeneratedRegex(@"^(0\.0\.0\.0|\[::\])?:")]
    private static partial Regex Wildcard();
}
