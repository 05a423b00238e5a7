using System.Text;

namespace Broker.Client.Hosting;

/// <summary>Marks records for <see cref="HandlerRoutes{TKey}"/>.</summary>
public static class MessageTypes
{
    /// <summary>The header that holds the name of a record's message type, in UTF-8.</summary>
    public const string Header = "message-type";

    /// <summary>
    /// Sets the message type. Without a name, a record keeps the one that it was given, and otherwise gets the name of
    /// the value's class, without its namespace. A name that was copied from a record of another class is replaced.
    /// </summary>
    public static ProducerRecord<TKey, TValue> WithMessageType<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, string? name = null)
    {
        Type actual = record.Value?.GetType() ?? typeof(TValue);
        IReadOnlyList<KeyValuePair<string, byte[]?>> headers = record.Headers ?? [];
        byte[]? kept = name is null ? NameGivenTo(actual, headers) : null;
        return record with
        {
            Headers =
            [
                .. headers.Where(each => each.Key is not (Header or MessageClasses.Header)),
                new(Header, kept ?? Encoding.UTF8.GetBytes(name ?? actual.Name)),
                new(MessageClasses.Header, MessageClasses.Encode(actual, typeof(TValue))),
            ],
        };
    }

    private static byte[]? NameGivenTo(Type actual, IReadOnlyList<KeyValuePair<string, byte[]?>> headers)
    {
        (string key, byte[]? name) = headers.LastOrDefault(each => each.Key == Header);

        // A header that the application wrote itself has the interned key, which that of a consumed record never has.
        bool isOwn = MessageClasses.Read(headers) is [var named, ..]
            ? named == MessageClasses.NameOf(actual)
            : ReferenceEquals(key, Header);
        return isOwn ? name : null;
    }
}
