using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The racks that should lead a topic's partitions, in order. The cluster's default is read from the metadata only:
/// brokers that disagreed about it would transfer leadership back and forth.
/// </summary>
internal sealed class LeaderRacks
{
    /// <summary>The name of the topic config, and of the cluster-wide config that is its default.</summary>
    public const string Config = "leader.racks";

    internal static readonly TopicConfigDefinition Definition = TopicConfigDefinition.Custom(
        Config,
        TopicConfigType.List,
        "",
        "a list of up to 32 different broker.rack values separated by commas, or empty",
        text => ConfigValues.Items(text) is { Length: <= 32 } racks
            && racks.All(rack => rack.Length is > 0 and <= 255) && racks.Distinct().Count() == racks.Length,
        "The racks that should lead, the most preferred first. Empty: any rack.").Keeps;

    private static readonly LeaderRacks None = new(ClusterImage.Empty, []);

    private readonly ClusterImage _image;
    private readonly string[] _names;

    private LeaderRacks(ClusterImage image, string[] names) => (_image, _names) = (image, names);

    /// <summary>Empty if any rack may lead.</summary>
    public IReadOnlyList<string> Names => _names;

    /// <summary>The names that no registered broker has as its rack.</summary>
    public IEnumerable<string> Unknown =>
        _names.Where(name => _image.Brokers.Values.All(broker => broker.Rack != name));

    /// <param name="configs">A topic's own configs; null for the cluster's default.</param>
    public static LeaderRacks Of(ClusterImage image, IReadOnlyDictionary<string, string>? configs) => Parse(
        image, configs?.GetValueOrDefault(Config) ?? image.ConfigsOf(BrokerId.None).GetValueOrDefault(Config));

    public static LeaderRacks Of(ClusterImage image, TopicId topic) => Of(image, image.FindTopic(topic)?.Configs);

    /// <summary>0 for a broker in the first rack. All racks that are not listed share the last rank.</summary>
    public int RankOf(BrokerId broker) =>
        Array.IndexOf(_names, _image.Brokers.GetValueOrDefault(broker)?.Rack) is >= 0 and var at ? at : _names.Length;

    /// <summary>
    /// Refuses an unknown rack that a change adds to the cluster's default. A topic may name unknown racks, so that it
    /// can be mirrored or restored to another site.
    /// </summary>
    internal static Refusal? ValidateDefault(ClusterImage image, ImmutableSortedDictionary<string, string> configs) =>
        Parse(image, configs.GetValueOrDefault(Config)).Unknown.Except(Of(image, null).Names).FirstOrDefault()
            is { } unknown
            ? new Refusal(
                RefusalReason.InvalidRequest, $"{Config}: no broker is in rack '{unknown}'. {DescribeRacks(image)}")
            : null;

    /// <summary>A sentence that lists the valid names.</summary>
    public static string DescribeRacks(ClusterImage image) =>
        image.Brokers.Values.Select(broker => broker.Rack).OfType<string>().Distinct().Order(StringComparer.Ordinal)
            .ToList() is [_, ..] racks
            ? $"Choose from {string.Join(", ", racks)}."
            : "Set broker.rack on the brokers first.";

    private static LeaderRacks Parse(ClusterImage image, string? text) =>
        string.IsNullOrEmpty(text) ? None : new LeaderRacks(image, ConfigValues.Items(text));
}
