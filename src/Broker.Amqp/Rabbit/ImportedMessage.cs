using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Rabbit;

/// <summary>Encodes a message from another broker as this one stores the messages of its own clients.</summary>
internal static class ImportedMessage
{
    /// <summary>The record's headers. Its value is the body.</summary>
    /// <param name="properties">The flags and the list of the content header.</param>
    /// <exception cref="FormatException">The properties are invalid.</exception>
    public static IReadOnlyList<KeyValuePair<string, byte[]?>> HeadersOf(
        string exchange, string routingKey, byte[] properties)
    {
        try
        {
            var parsed = BasicProperties.Parse(properties);
            FieldTable headers = parsed.Headers ?? default;

            // A quorum queue adds it to each redelivery, and here the count starts again.
            if (!headers["x-delivery-count"].IsMissing)
                parsed = parsed with { Headers = headers.Without("x-delivery-count") };
            BasicMessage message =
                new(exchange, routingKey, parsed.ToBytes(), default) { IsDeadLetter = !headers["x-death"].IsMissing };
            return BasicRecord.Write(message, parsed).Headers!;
        }
        catch (ReplyException invalid)
        {
            throw new FormatException(invalid.Message);
        }
    }
}
