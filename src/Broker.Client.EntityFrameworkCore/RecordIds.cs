using System.Text;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>The identity that lets an inbox recognize a record that was published or delivered again.</summary>
internal static class RecordIds
{
    public const string Header = "outbox-id";

    public static byte[] New(string topic) => Encoding.UTF8.GetBytes($"{topic}/{Guid.NewGuid():N}");

    public static string Of<TKey, TValue>(ConsumedRecord<TKey, TValue> record)
    {
        // An id counts only in its own topic: a service may copy one input's headers to several different outputs.
        string topic = record.Partition.Topic;
        string id = Encoding.UTF8.GetString(record.Headers.LastOrDefault(header => header.Key == Header).Value ?? []);
        if (id.StartsWith($"{topic}/", StringComparison.Ordinal))
            return id;

        // The timestamp distinguishes the offsets of a recreated topic.
        return FormattableString.Invariant(
            $"{topic}/{record.Partition.Partition}/{record.Offset.Value}/{record.Timestamp.ToUnixTimeMilliseconds()}");
    }
}
