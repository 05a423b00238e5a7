using System.Text;

namespace Broker.Client.Hosting;

/// <summary>Marks records for <see cref="HandlerRoutes{TKey}"/>.</summary>
public static class MessageTypes
{
    /// <summary>The header that holds the name of a record's message type, in UTF-8.</summary>
    public const string Header = "message-type";

    /// <summary>Sets the message type. It defaults to the name of the value's class, without its namespace.</summary>
    public static ProducerRecord<TKey, TValue> WithMessageType<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, string? name = null)
    {
        byte[] type = Encoding.UTF8.GetBytes(name ?? (record.Value?.GetType() ?? typeof(TValue)).Name);
        return record with { Headers = [.. record.Headers?.Where(h => h.Key != Header) ?? [], new(Header, type)] };
    }
}
