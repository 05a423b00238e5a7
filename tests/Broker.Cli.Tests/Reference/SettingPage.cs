using System.Text.RegularExpressions;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Configuration.Live;
using Broker.Server.Services.Configs;
using static Broker.Cli.Tests.Reference.Markdown;

namespace Broker.Cli.Tests.Reference;

/// <summary>Every broker setting, by subject.</summary>
internal static class SettingPage
{
    /// <summary>A setting belongs to the last subject whose pattern matches the start of its key.</summary>
    private static readonly (string Title, string Keys)[] Subjects =
    [
        ("Broker", ""),
        ("Listeners and requests", "listener|peer|socket|queued|connection|fetch|max"),
        ("Topics and logs", @"log\.|compression|message|num.partitions|auto.create|default|unreplicated|min"),
        ("Replication", "raft|replica|metadata.election|broker.session|slow|(auto|broker).replica"),
        ("Balancing", "balancer|leader|auto.leader"),
        ("Groups and queues", "group|offset"),
        ("Producers and transactions", "producer|transaction"),
        ("Tiered storage", "remote"),
        ("Backup", "backup"),
        ("Budgets", "budget"),
        ("Security", @"ssl|sasl|security|authorizer|super|allow|principal|listener\.|peer.secret"),
        ("Monitoring", "metrics|logging"),
        ("HTTP, AMQP and the schema registry", "http|amqp|schema"),
    ];

    private static readonly (string Task, string Keys)[] MostUsed =
    [
        ("identify the broker, and place replicas", "broker.id broker.rack"),
        ("store its data", "data.dir"),
        ("form the cluster", "metadata.voters peer.advertised"),
        ("accept Kafka clients", "listeners.NAME.bind listeners.NAME.advertised"),
        ("encrypt connections", "listener.security.protocol.map ssl.keystore.location ssl.truststore.location"),
        ("create the first user", "sasl.bootstrap.user sasl.bootstrap.password.file"),
        ("enforce ACLs", "authorizer.class.name super.users"),
        ("serve health, metrics and the console", "http.bind http.api.enable"),
        ("accept RabbitMQ and JMS clients", "amqp.bind"),
        ("back up to an object store", "remote.storage.url"),
        ("set the defaults of topics", "num.partitions log.retention.ms"),
    ];

    private static IEnumerable<SettingDefinition> All => Settings.All.Concat(ListenerSettings.Patterns);

    public static string Render() => Blocks(
    [
        """
        # Broker settings

        Most clusters need only these twenty. [`broker deploy`](../operate/deployment.md) sets most of them.
        """,
        Table(
            ["to", "set"],
            MostUsed.Select(each => new[] { each.Task, string.Join(", ", each.Keys.Split(' ').Select(LinkTo)) })),
        $"""
        [Configuration](../operate/configuration.md) explains how to set these. Times are in milliseconds, and sizes in
        bytes, unless the key names another unit. On a small heap or a low `ulimit -n`, some defaults are
        [lower](limits.md) than listed here. [Topic configs](topic-configs.md) and [group configs](group-configs.md)
        override the settings that are their defaults.

        A *dynamic* setting can change [while brokers run](../operate/configuration.md#while-brokers-run), for one
        broker or for all; a *cluster-wide* one only for all. Other settings need a restart.

        A setting that *can discard data* has one value in the cluster. Any broker can raise it, but
        [only a command lowers it](../operate/deletion.md#lower-a-default). Health
        [reports](../operate/runbooks.md#settings-differ) a broker that differs in such a setting, or in one on which
        *brokers must agree*. The other settings are local to a broker.
        """,
        .. from setting in All
           group setting by SubjectOf(setting) into subject
           orderby subject.Key
           select Blocks($"## {Subjects[subject.Key].Title}", TableOf(subject)),
        "## Only at run time",
        "These cannot be set in a file. `broker.maintenance`, `broker.draining` and `cordoned.log.dirs` are set for "
        + "one broker.",
        TableOf(DynamicSettings.MetadataOnly.Append(BalancerSettings.Maintenance).Select(each => each.Definition)),
        $"{Code(DrainingConfig.Name)}: {DrainingConfig.Documentation}",
        "## Dynamic values without effect",
        "For Kafka's tools, dynamic values of these keys are validated, stored and described, but not applied. The "
        + "broker logs a warning when one is set.",
        string.Join('\n', IgnoredSetting.All.Where(each => DynamicSettings.Find(each.Key) is { HasEffect: false })
            .Select(each => $"- {Code(each.Key)}").Order(StringComparer.Ordinal)),
        "## Retired settings",
        "The broker ignores these with a warning, so that an older configuration still loads. Remove them. It refuses "
        + "to start if a `legacy.*` setting is `true`, because applications may depend on the old behavior.",
        string.Join('\n', RetiredSetting.All.Select(each => $"- {Code(each.Key)}: {each.Meaning}")),
    ]);

    private static int SubjectOf(SettingDefinition setting) =>
        Array.FindLastIndex(Subjects, each => Regex.IsMatch(setting.Key, $"^({each.Keys})"));

    private static string LinkTo(string key)
    {
        string title = Subjects[SubjectOf(All.Single(setting => setting.Key == key))].Title;
        return $"[{Code(key)}](#{title.ToLowerInvariant().Replace(",", "").Replace(' ', '-')})";
    }

    private static string TableOf(IEnumerable<SettingDefinition> settings) => Table(
        ["key", "default", "allowed", "meaning"],
        from setting in settings
        let fallback = setting.Default is null ? "required" : Code(setting.Default)
        let allowed = setting.Allowed.Replace($" to {long.MaxValue}", " or more", StringComparison.Ordinal)
        let meaning = setting.Meaning + UpdateMode(setting.Key) + Role(setting.Key)
        select new[] { Code(setting.Key), fallback, allowed, meaning });

    private static string Role(string key) => Settings.Find(key)?.Role switch
    {
        { Discards: not null } => "\nCan discard data.",
        { IsLocal: false } => "\nBrokers must agree.",
        _ => "",
    };

    private static string UpdateMode(string key) => DynamicSettings.Find(key) is { HasEffect: true } setting
        ? $"\nDynamic{(setting.IsOfCluster ? ", cluster-wide" : "")}."
        : "";
}
