using System.Text;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging.Messages;

/// <summary>Writes and reads the <c>x-death</c> header as RabbitMQ does. The latest death comes first.</summary>
internal static class DeathHistory
{
    private const string Header = "x-death";
    private const string Expired = "expired";
    private const string Overflow = "maxlen";
    private const string DeliveryLimit = "delivery_limit";
    private const string LastQueue = "x-last-death-queue";

    /// <summary>RabbitMQ before 3.13 wrote only this one, and such messages can be migrated.</summary>
    private const string FirstQueue = "x-first-death-queue";

    /// <summary>Returns the message as the queue's dead-letter exchange gets it.</summary>
    /// <param name="cause">A constant of <see cref="ExchangeLetters"/>.</param>
    /// <param name="now">Seconds since 1970.</param>
    public static BasicMessage Add(BasicMessage message, QueueImage queue, string cause, long now)
    {
        var properties = BasicProperties.Parse(message.Properties);
        var headers = FieldTable.Of((properties.Headers ?? default).Fields.Where(each => IsKept(each.Name)));
        FieldValue name = FieldValue.Of(queue.Declaration!.Name), exchange = FieldValue.Of(message.Exchange);
        var reason = FieldValue.Of(cause switch
        {
            ExchangeLetters.Overflow => Overflow,
            ExchangeLetters.DeliveryLimit => DeliveryLimit,
            _ => cause,
        });

        List<FieldTable> deaths = message.IsDeadLetter ? [.. DeathsIn(headers)] : [];
        FieldTable same = deaths.Find(each => each["queue"] == name && each["reason"] == reason);
        FieldTable latest = !same.IsEmpty && deaths.Remove(same)
            ? same.With("count", FieldValue.Of(Math.Min(same["count"].AsInteger ?? 0, long.MaxValue - 1) + 1))
            : FieldTable.Of(
                ("count", FieldValue.Of(1L)), ("reason", reason), ("queue", name),
                ("time", FieldValue.OfTimestamp(now)), ("exchange", exchange),
                ("routing-keys", FieldValue.OfArray([FieldValue.Of(message.RoutingKey), .. KeysIn(headers["CC"])])),
                ("original-expiration", properties.Expiration is { } ttl ? FieldValue.Of(ttl) : default));
        headers = headers.With(Header, FieldValue.OfArray(deaths.Prepend(latest).Select(FieldValue.Of)));
        string[] prefixes = message.IsDeadLetter ? ["x-last-death"] : ["x-first-death", "x-last-death"];
        foreach (string at in prefixes)
            headers = headers.With($"{at}-exchange", exchange).With($"{at}-queue", name).With($"{at}-reason", reason);

        string? key = queue.Rules.DeadLetterRoutingKey;
        properties = properties with { Expiration = null, Headers = key is null ? headers : headers.Without("CC") };
        return new(queue.DeadLetterExchange!, key ?? message.RoutingKey, properties.ToBytes(), message.Body)
        {
            HiddenKeys = key is null ? message.HiddenKeys : default,
            IsDeadLetter = true,
        };
    }

    /// <summary>Whether a dead letter would return to a queue without a consumer having rejected it since.</summary>
    public static bool IsCycle(FieldTable headers, string queue) => DeathsIn(headers)
        .TakeWhile(each => each["reason"].AsText != ExchangeLetters.Rejected)
        .Any(each => each["queue"].AsText == queue);

    /// <summary>Whether a message has waited out a delay after a consumer had failed it.</summary>
    public static bool IsDueRetry(FieldTable headers) =>
        DeathsIn(headers).Take(2).Select(each => each["reason"].AsText).ToArray()
            is [Expired, ExchangeLetters.Rejected or DeliveryLimit];

    /// <summary>Whether a TTL or a length limit has removed a message, so that its queue's rules give it up.</summary>
    /// <param name="isDelay">The queue leads to another one, so its TTL is a delay.</param>
    public static bool IsGivenUp(FieldTable headers, bool isDelay) =>
        DeathsIn(headers).FirstOrDefault()["reason"].AsText is var reason
        && (reason == Overflow || (reason == Expired && !isDelay));

    /// <summary>Such a history makes no later dead letter part of a cycle.</summary>
    public static bool EndsWithRejection(FieldTable headers) =>
        DeathsIn(headers).FirstOrDefault()["reason"].AsText == ExchangeLetters.Rejected;

    /// <summary>The queue that has last dead-lettered a record, or null.</summary>
    public static string? LastQueueIn(IReadOnlyList<KeyValuePair<string, byte[]?>> headers) =>
        (headers.LastOrDefault(each => each.Key == LastQueue).Value
            ?? headers.LastOrDefault(each => each.Key == FirstQueue).Value) is { } name
            ? Encoding.UTF8.GetString(name)
            : null;

    /// <summary>A selector for the records whose <see cref="LastQueueIn"/> is this queue.</summary>
    public static string SelectorOf(string queue)
    {
        string name = $"'{queue.Replace("'", "''", StringComparison.Ordinal)}'";
        return $"(\"{LastQueue}\" = {name} OR (\"{LastQueue}\" IS NULL AND \"{FirstQueue}\" = {name}))";
    }

    /// <summary>Gives a dead letter the exchange and routing key that it had in its queue. Its history stays.</summary>
    /// <param name="isMoved">It goes to another queue, whose dead letters would seem to be in a cycle.</param>
    public static OutgoingRecord Restore(IncomingRecord letter, MessageKeyCreated? signer, bool isMoved)
    {
        BasicMessage message = BasicRecord.Read(letter, "", signer: signer);
        message = message with { IsDeadLetter = message.IsDeadLetter && !isMoved };
        var properties = BasicProperties.Parse(message.Properties);
        FieldTable last = DeathsIn(properties.Headers ?? default).FirstOrDefault();
        if (last["exchange"].AsText is { } exchange && KeysIn(last["routing-keys"]).FirstOrDefault().AsText is { } key
            && FieldText.IsName(exchange) && FieldText.IsName(key))
        {
            message = message with { Exchange = exchange, RoutingKey = key };
        }

        return BasicRecord.Write(message, properties, signer) with { Key = letter.Key };
    }

    private static IEnumerable<FieldValue> KeysIn(FieldValue list) =>
        list.Items.Where(each => each.Kind == FieldKind.Text);

    private static IEnumerable<FieldTable> DeathsIn(FieldTable headers) =>
        headers[Header].Items.Select(each => each.AsTable ?? default);

    private static bool IsKept(string header) => FieldText.IsName(header) && !QueueHeaders.IsSchedule(header)
        && !header.StartsWith(QueueHeaders.DeadLetterPrefix, StringComparison.Ordinal);
}
