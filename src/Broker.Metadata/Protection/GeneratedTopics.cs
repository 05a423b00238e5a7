using System.Text.RegularExpressions;

namespace Broker.Metadata;

/// <summary>Recognizes the topics that the broker, a library or a tool creates for itself.</summary>
internal static partial class GeneratedTopics
{
    public const string TemporaryPrefix = "temp-queue.";

    /// <summary>Whether it is an internal topic or a temporary queue.</summary>
    public static bool IsOfBroker(string topic) => InternalTopics.IsInternal(topic) || IsTemporary(topic);

    public static bool IsTemporary(string topic) => topic.StartsWith(TemporaryPrefix, StringComparison.Ordinal);

    /// <summary>The owner of a topic that is not part of a cluster's setup; null for any other.</summary>
    public static string? ReservedFor(string topic) => topic switch
    {
        "_schemas" => "a schema registry; copy the schemas with `broker schema import`",
        _ when topic is ['_', '_', ..] || topic.StartsWith("_confluent", StringComparison.Ordinal) =>
            "the cluster or its tools",
        _ when SubscriptionConfigs.IsDurable(topic) && QueueImage.SenderByName(topic) is not null =>
            "an AMQP subscription",
        _ => null,
    };

    /// <summary>The owner that the name alone shows; null for none.</summary>
    /// <param name="mayBeOfStreams">Whether a Streams application with a matching id may exist.</param>
    public static string? OwnerOf(string topic, bool mayBeOfStreams) => ReservedFor(topic) ?? topic switch
    {
        _ when MirrorMaker.IsMatch(topic) => "MirrorMaker 2",
        _ when Connect.IsMatch(topic) => "Kafka Connect",
        _ when mayBeOfStreams && IsOfStreams(topic) => "a Kafka Streams application, judging by its name",
        _ => null,
    };

    /// <summary>Whether Kafka Streams names internal topics so. They start with the application's group id.</summary>
    public static bool IsOfStreams(string topic) =>
        topic.EndsWith("-changelog", StringComparison.Ordinal) || IsRepartition(topic);

    public static bool IsRepartition(string topic) => Repartition.IsMatch(topic);

    [GeneratedRegex(@"-(repartition|subscription-(registration|response)-topic"
        + @"|KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$")]
    private static partial Regex Repartition { get; }

    [GeneratedRegex(@"^mm2-.+\.internal$|\.checkpoints\.internal$|^heartbeats$")]
    private static partial Regex MirrorMaker { get; }

    [GeneratedRegex(@"(^|[._-])connect([._-].+)?[._-](configs?|offsets?|status(es)?)$")]
    private static partial Regex Connect { get; }
}
