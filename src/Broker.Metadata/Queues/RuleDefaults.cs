using System.Collections.Immutable;

namespace Broker.Metadata;

/// <summary>What the cluster's static and dynamic settings contribute to the rules of topics and queues.</summary>
/// <param name="Topic">By topic config name.</param>
/// <param name="RetentionExtension">Added to every retention time.</param>
internal sealed record RuleDefaults(
    ImmutableSortedDictionary<string, string> Topic, QueueRules Share, IReadOnlyList<ShareConfigBounds> Bounds,
    TimeSpan RetentionExtension = default)
{
    public static RuleDefaults BuiltIn { get; } =
        new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal), new(), []);

    public TopicSettings SettingsOf(TopicImage topic) => TopicSettings.From(Topic.SetItems(topic.Configs));

    public bool HasSameValuesAs(RuleDefaults other) =>
        (Share, RetentionExtension) == (other.Share, other.RetentionExtension)
        && Topic.SequenceEqual(other.Topic) && Bounds.SequenceEqual(other.Bounds);
}

/// <summary>The values that a group may set for a numeric config, inclusive.</summary>
internal sealed record ShareConfigBounds(string Config, int Min, int Max)
{
    public string MinKey => Config.Replace("share.", "group.share.min.", StringComparison.Ordinal);

    public string MaxKey => Config.Replace("share.", "group.share.max.", StringComparison.Ordinal);
}
