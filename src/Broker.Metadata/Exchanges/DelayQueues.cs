using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Broker.Metadata.Fields;
using Broker.Model;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// A delayed exchange keeps its waiting messages in a replicated queue without consumers. Each one expires when it is
/// due, and is dead-lettered to the exchange (docs/design/other-protocols.md).
/// </summary>
internal static class DelayQueues
{
    public const string Prefix = "amq.delayed.";
    public const string Header = "x-delay";

    private const int MaxPlainBytes = 200;

    /// <summary>These would discard, divert or hasten the waiting messages, so they are refused and ignored.</summary>
    private static readonly string[] FixedConfigs =
    [
        ShareConfigTable.DeadLetterTopic, ShareConfigTable.DeadLetterCopy, ShareConfigTable.RecordTtlMs,
        QueueConfigs.Overflow, QueueConfigs.UnusedExpiryMs,
    ];

    public static bool IsFixed(string config) => FixedConfigs.Contains(config);

    /// <summary>Null unless a delay queue's topic or group would get a new value of a fixed config.</summary>
    public static Refusal? RefuseConfigs(
        ClusterImage image, string name, IReadOnlyDictionary<string, string> before,
        IReadOnlyDictionary<string, string> after) =>
        image.FindQueue(name) is { Kind.RoutesWhenDue: true }
        && Array.Find(FixedConfigs, key => after.GetValueOrDefault(key) is { } value
            && value is not ("" or "reject") && value != before.GetValueOrDefault(key)) is { } config
            ? new(
                RefusalReason.InvalidConfig,
                $"'{name}' holds a delayed exchange's messages, which {config} would discard or divert. Set it on "
                + "the queues that are bound to the exchange.")
            : null;

    /// <summary>Why only its exchange may write to a topic; null for any other topic.</summary>
    public static string? RefuseWrites(ClusterImage image, TopicImage topic) =>
        image.FindQueue(topic) is { Kind.RoutesWhenDue: true }
            ? $"'{topic.Name}' holds the waiting messages of a delayed exchange, and would never deliver a record that "
                + "is written to it directly. Publish to the exchange."
            : null;

    /// <summary>The queues that have lost or regained their exchange. Without it, a queue expires.</summary>
    public static IEnumerable<TopicId> WithChangedExpiry(ClusterImage before, ClusterImage after) =>
        before.Topology.OrphanedQueues is var earlier && earlier == after.Topology.OrphanedQueues
            ? []
            : earlier.SymmetricExcept(after.Topology.OrphanedQueues);

    public static string NameOf(string exchange) => Prefix + (Encoding.UTF8.GetByteCount(exchange) <= MaxPlainBytes
        ? exchange
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(exchange))));

    public static QueueDeclaration For(ExchangeDeclaration exchange) => new(
        exchange.VirtualHost, NameOf(exchange.Name),
        Arguments: FieldTable.Of(("x-dead-letter-exchange", FieldValue.Of(exchange.Name))));

    /// <summary>The name from which a queue's topic is derived. That of the exchange keeps it in its team.</summary>
    public static string TopicStemOf(QueueDeclaration queue) =>
        queue.Kind.RoutesWhenDue ? $"{queue.Settings.DeadLetterExchange}.delayed" : queue.Name;

    /// <summary>In milliseconds. Null for a message that is routed at once, as with RabbitMQ's plugin.</summary>
    public static long? DelayOf(FieldTable headers)
    {
        FieldValue header = headers[Header];
        long delay = header.AsInteger ?? (long?)header.AsDouble
            ?? (header.Kind is FieldKind.Text or FieldKind.Bytes
                && long.TryParse(header.Payload.Span, CultureInfo.InvariantCulture, out long parsed) ? parsed : 0);
        return delay > 0 ? Math.Min(delay, long.MaxValue / 4) : null;
    }
}
