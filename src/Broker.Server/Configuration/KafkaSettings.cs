using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>
/// Replaces the Kafka settings that have another name or shape here. A replacement takes the position of the original,
/// so the precedence of the sources holds across both spellings.
/// </summary>
internal static class KafkaSettings
{
    private const string SelectorPackage = "org.apache.kafka.common.replica.";

    public static readonly IReadOnlyList<string> Keys =
    [
        "node.id", "log.dirs", "log.dir", "replica.selector.class", "process.roles", "listeners",
        "advertised.listeners", "controller.listener.names", "inter.broker.listener.name", "controller.quorum.voters",
        "controller.quorum.bootstrap.servers",
    ];

    /// <param name="sources">In rising order of precedence.</param>
    /// <param name="values">Receives the users of JAAS settings, and the listeners that are plaintext.</param>
    public static IReadOnlyList<SettingText> Translate(
        IEnumerable<IReadOnlyList<SettingText>> sources,
        SettingValues values,
        SettingErrors errors,
        List<string> warnings)
    {
        var settings = new SettingList(sources.SelectMany(source => Rename(source, errors)));
        if (settings.Find(Settings.DataDirectory.Key) is { WrittenKey: "log.dirs" or "log.dir" } directories
            && directories.Value.Contains(',', StringComparison.Ordinal))
        {
            errors.AddInvalid(directories, "one directory; combine several disks with RAID or LVM");
        }

        ShareListenerSettings(settings, errors);
        new KafkaListeners(settings, errors, warnings).Translate(values);
        return [.. settings.All.Where(setting => !Keys.Contains(setting.Key))];
    }

    /// <summary>Kafka configures token validation per listener. Here all listeners share it.</summary>
    private static void ShareListenerSettings(SettingList settings, SettingErrors errors)
    {
        foreach (string scoped in settings.All.Select(text => text.Key).Distinct().ToArray())
        {
            string key = KafkaValues.WithoutListener(scoped);
            key = key.StartsWith("oauthbearer.", StringComparison.Ordinal) ? key["oauthbearer.".Length..] : key;
            if (key == scoped || !key.StartsWith("sasl.oauthbearer.", StringComparison.Ordinal)
                || SecuritySettings.MatchOverride(scoped) is not null
                || !SecuritySettings.All.Any(setting => setting.Key == key) || settings.Take(scoped) is not { } text)
            {
                continue;
            }

            if (settings.Find(key) is { } other && other.Value != text.Value)
                errors.Add(scoped, $"differs from {other.WrittenKey ?? key}; all listeners share one {key}.");
            settings.AddDefault(text, key, text.Value);
        }
    }

    private static List<SettingText> Rename(IReadOnlyList<SettingText> source, SettingErrors errors)
    {
        bool hasLogDirs = source.Any(text => text.Key == "log.dirs");
        List<SettingText> renamed = [.. source.Where(text => !(hasLogDirs && text.Key == "log.dir")).Select(Rename)];

        // Templates leave it empty, also for listeners that do not exist.
        string ciphers = SecuritySettings.Ciphers.Key;
        if (!renamed.Exists(text => text.Key == ciphers && text.Value.Length > 0))
        {
            renamed.RemoveAll(
                text => text is { MayBeUnknown: true, Value: "" } && KafkaValues.WithoutListener(text.Key) == ciphers);
        }

        errors.AddRange(
            from kafka in renamed
            where kafka.WrittenKey is not null
            from own in source
            where own.Key == kafka.Key && own.Value != kafka.Value
            select $"{kafka.WrittenKey}: conflicts with {own.Key} in {own.Origin}; set only one of them.");
        return renamed;
    }

    private static SettingText Rename(SettingText text) => text.Key switch
    {
        "node.id" => text.As(Settings.BrokerId.Key, text.Value),
        "log.dirs" or "log.dir" => text.As(Settings.DataDirectory.Key, text.Value.TrimEnd(',')),
        "controller.quorum.voters" when text.Value.Length > 0 => text.As(Settings.Voters.Key, text.Value),
        "replica.selector.class" => text.As(Settings.ReplicaSelector.Key, text.Value switch
        {
            "" => "leader",
            SelectorPackage + "RackAwareReplicaSelector" => "rack",
            _ => text.Value,
        }),
        _ when text.MayBeUnknown => text with { Value = KafkaValues.TranslateStatic(text.Key, text.Value) },
        _ => text,
    };
}
