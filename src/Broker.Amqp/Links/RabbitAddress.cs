using System.Text;
using Broker.Metadata.Exchanges;

namespace Broker.Amqp.Links;

/// <summary>An exchange and a routing key in a virtual host. With the default exchange, the key is a queue.</summary>
internal sealed record RabbitAddress(string Exchange, string Key)
{
    public const string QueuePrefix = "/queues/";

    private const string ExchangePrefix = "/exchanges/";

    public bool IsQueue => Exchange == "";

    /// <exception cref="AmqpFault">A name is too long.</exception>
    public static RabbitAddress Of(string exchange, string key) =>
        Math.Max(Encoding.UTF8.GetByteCount(exchange), Encoding.UTF8.GetByteCount(key)) <= TopologyNames.MaxBytes
            ? new(exchange, key)
            : throw new AmqpFault(
                AmqpFault.InvalidField, $"A name or routing key has at most {TopologyNames.MaxBytes} bytes.");

    /// <summary>Null unless the address is <c>/exchanges/NAME</c> or <c>/exchanges/NAME/KEY</c>.</summary>
    /// <exception cref="AmqpFault">It is malformed.</exception>
    public static RabbitAddress? ParseExchange(string address)
    {
        if (!address.StartsWith(ExchangePrefix, StringComparison.Ordinal))
            return null;
        string[] parts = Array.ConvertAll(address[ExchangePrefix.Length..].Split('/', 3), Uri.UnescapeDataString);
        string? problem = parts.Length > 2 ? "Write a slash in an exchange's name or in a routing key as %2F."
            : parts[0] is "" or "amq.default" ? $"To send through the default exchange, use {QueuePrefix}NAME."
            : null;
        return problem is null
            ? Of(parts[0], parts is [_, var key] ? key : "")
            : throw new AmqpFault(AmqpFault.InvalidField, $"{problem} The address is '{address}'.");
    }

    /// <summary>Null unless the address is <c>/queues/NAME</c>.</summary>
    public static string? QueueOf(string? address) => address?.StartsWith(QueuePrefix, StringComparison.Ordinal) == true
        ? Uri.UnescapeDataString(address[QueuePrefix.Length..])
        : null;
}
