using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Configs;

/// <summary>The configs that a kind of resource can declare, from the broker's own definitions.</summary>
internal sealed class ConfigCatalog
{
    public static readonly ConfigCatalog Topic = new("topic", TopicConfigTable.All.Select(FieldOf));
    public static readonly ConfigCatalog Group = new("group", GroupConfigTable.All.Select(FieldOf));
    public static readonly ConfigCatalog Queue =
        new("queue", [.. Topic.Fields, .. ShareConfigTable.All.Select(FieldOf)]);

    public static readonly ConfigCatalog Dynamic =
        new("dynamic broker", DynamicSettings.All.Select(FieldOf)) { IsComplete = false };

    private readonly string _noun;
    private readonly Dictionary<string, Field> _fields;

    private ConfigCatalog(string noun, IEnumerable<Field> fields) =>
        (_noun, _fields) = (noun, fields.Where(each => RemedyFor(each.Name) is null).ToDictionary(each => each.Name));

    public IEnumerable<Field> Fields => _fields.Values.OrderBy(each => each.Name, StringComparer.Ordinal);

    /// <summary>False if <see cref="Fields"/> omits throttles and the configs that exist for compatibility.</summary>
    public bool IsComplete { get; private init; } = true;

    /// <summary>Set by the broker or for one operation. It is not exported, and stays unless a file sets it.</summary>
    public static bool IsOperational(string name) => RemedyFor(name) is not null
        || name is OrderedPartitions.Config or "balancer.paused" or "log.retention.extension.ms" or KeptValues.Config
            or TopicConfigTable.LeaderThrottledReplicas or TopicConfigTable.FollowerThrottledReplicas
            or ReplicationThrottles.LeaderRate or ReplicationThrottles.FollowerRate or ClusterImage.CordonConfig;

    public Field? Find(string name) => _fields.GetValueOrDefault(name)
        ?? (!IsComplete && RemedyFor(name) is null && DynamicSettings.Find(name) is { } other ? FieldOf(other) : null);

    public string ExplainUnknown(string name) => RemedyFor(name) is { } remedy
        ? $"a setup file cannot set {name}; {remedy}"
        : $"there is no {_noun} config '{name}'." + NearestName.Suggestion(name, _fields.Keys)
            + (this == Dynamic ? " Static settings belong in the broker's own configuration." : "");

    private static string? RemedyFor(string name) => name switch
    {
        QueueConfigs.IsQueue => "declare a queue under 'queues'",
        "broker.draining" => "use `broker cluster decommission`",
        ClusterImage.MaintenanceConfig => "use `broker cluster maintenance`",
        _ => null,
    };

    private static Field FieldOf(TopicConfigDefinition config)
    {
        // The broker would accept true and store false, which no apply could ever reconcile.
        bool isFixed = config.Name == TopicConfigTable.UncleanLeaderElection;
        string allowed = isFixed ? "false, because a leader always has every committed record" : config.Allowed;
        return FieldOf(config.Name, config.Type, allowed, config.Documentation, text =>
            config.Normalize(text) is var value && (isFixed ? value == "false" : config.Allows(value)) ? value : null);
    }

    private static Field FieldOf(DynamicSetting setting)
    {
        SettingDefinition config = setting.Definition;
        return FieldOf(config.Key, config.Type, config.Allowed, config.Meaning, setting.Normalize);
    }

    private static Field FieldOf(
        string name, TopicConfigType type, string allowed, string description, Func<string, string?> normalize)
    {
        bool isWhole = type is TopicConfigType.Int or TopicConfigType.Long;
        (Units units, string example) = name.Split('.') switch
        {
            [.., "ms"] when isWhole => (Units.Milliseconds, " (or with a unit, such as 30s or 7d)"),
            var words when isWhole && words.Contains("bytes") => (Units.Bytes, " (or with a unit, such as 64MiB)"),
            _ => (Units.None, ""),
        };
        FieldType values = new(allowed + example, Parse, Schema: "{}")
        {
            IsList = type == TopicConfigType.List,
            Write = FieldType.Typed,
        };
        return new(name, values, description, IsOperational(name) ? FieldRole.Optional : FieldRole.Value);

        string? Parse(string text) => normalize(
            isWhole && units.Parse(text.Trim()) is { } number ? $"{number}"
            : type == TopicConfigType.Boolean ? FieldType.Flag.Parse(text) ?? text
            : type == TopicConfigType.Double ? FieldType.PositiveNumber.Parse(text) ?? text
            : text);
    }
}
