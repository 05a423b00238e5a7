using System.Globalization;
using System.Text.RegularExpressions;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Health;

/// <summary>A resource that a condition concerns, before the caller's ACLs are applied.</summary>
/// <param name="Note">Shown only with the name, so it may say more about the resource.</param>
/// <param name="IsMentioned">The condition's message has the name already.</param>
internal sealed partial record Affected(
    string Type, string Name, int? Partition = null, string? Note = null, bool IsMentioned = false)
{
    public const string Topic = "topic";
    public const string Queue = "queue";
    public const string Group = "group";
    public const string TransactionalId = "transactional-id";
    public const string Subject = "subject";
    public const string Team = "team";
    public const string Principal = "principal";
    public const string Broker = "broker";

    /// <summary>A word in a message that may be a deleted topic. ACLs hide it, and it is never listed.</summary>
    public const string Unknown = "?";

    /// <summary>Matches <c>orders-3</c> and <c>'orders'</c>.</summary>
    [GeneratedRegex(@"'(?<name>[\w.-]+)'|(?<![\w.-])(?<name>[\w.-]+)-(?<index>[0-9]{1,9})(?![\w-])")]
    public static partial Regex TopicMention { get; }

    public static Affected Of(ClusterImage image, TopicImage topic, int? partition = null, string? note = null) =>
        new(image.FindQueue(topic) is null ? Topic : Queue, topic.Name, partition, note);

    /// <summary>Omits the partitions of deleted topics.</summary>
    public static IEnumerable<Affected> Partitions(ClusterImage image, IEnumerable<PartitionId> ids) =>
        from id in ids.Order()
        let topic = image.FindTopic(id.Topic)
        where topic is not null
        select Of(image, topic, id.Index);

    /// <summary>For a message that quotes an error, which may name any topic.</summary>
    public static IEnumerable<Affected> MentionedTopics(ClusterImage image, string message) =>
        from mention in TopicMention.Matches(message)
        let name = mention.Groups["name"].Value
        let index = mention.Groups["index"]
        let partition = index.Success ? int.Parse(index.Value, CultureInfo.InvariantCulture) : (int?)null
        let found = image.FindTopic(name) is { } topic ? Of(image, topic, partition) : new(Unknown, name)
        select found with { IsMentioned = true };

    /// <summary>For brokers that the message names.</summary>
    public static IEnumerable<Affected> Brokers(params IEnumerable<BrokerId> ids) =>
        ids.Where(id => id != BrokerId.None).Select(id => new Affected(Broker, $"{id}", IsMentioned: true));

    public AffectedResource ToResource() => new(Type, Name, Partition);

    /// <summary>Clients choose names and client ids, so control characters are replaced.</summary>
    public override string ToString()
    {
        string name = Partition is { } index ? $"partition {Name}-{index}" : $"{Type} '{Name}'";
        return string.Concat((Note is null ? name : $"{name} ({Note})").Select(c => char.IsControl(c) ? '?' : c));
    }
}
