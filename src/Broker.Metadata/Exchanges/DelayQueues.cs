using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Broker.Metadata.Fields;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// A delayed exchange keeps its waiting messages in a replicated queue without consumers. Each one expires when it is
/// due, and is dead-lettered to the exchange (decision 0126).
/// </summary>
internal static class DelayQueues
{
    public const string Prefix = "amq.delayed.";
    public const string Header = "x-delay";

    private const int MaxPlainBytes = 200;
    private const long OrphanExpiryMs = 60_000;

    public static string NameOf(string exchange) => Prefix + (Encoding.UTF8.GetByteCount(exchange) <= MaxPlainBytes
        ? exchange
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(exchange))));

    public static QueueDeclaration For(ExchangeDeclaration exchange) => new(
        exchange.VirtualHost, NameOf(exchange.Name),
        Arguments: FieldTable.Of(("x-dead-letter-exchange", FieldValue.Of(exchange.Name))));

    /// <summary>The name from which a queue's topic is derived. That of the exchange keeps it in its team.</summary>
    public static string TopicStemOf(QueueDeclaration queue) =>
        queue.HoldsDelays ? $"{queue.Settings.DeadLetterExchange}.delayed" : queue.Name;

    /// <summary>After how long an unused queue is deleted; negative for never.</summary>
    public static long ExpiryMsOf(ClusterImage image, TopicImage topic) =>
        image.Topology.OrphanedQueues.Contains(topic.Id) && !ProtectedNames.Covering(image, topic.Name).Any()
            ? OrphanExpiryMs
            : topic.Configs.ContainsKey(QueueConfigs.UnusedExpiryMs) ? topic.Settings.UnusedExpiryMs : -1;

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
