using System.Text;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Consuming;

/// <summary>A record inside a fetch response, valid until the next record is read.</summary>
internal ref struct FetchedRecord
{
    private static readonly long MinTime = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long MaxTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    public RecordView View;
    public Offset Offset;
    public long Timestamp;

    /// <summary>A producer may write any 64-bit timestamp, so it is clamped to the calendar's range.</summary>
    public readonly DateTimeOffset Time =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(Timestamp, MinTime, MaxTime));

    public readonly ConsumedRecord Copy(TopicPartition partition) => new(
        partition,
        Offset,
        Time,
        View.HasKey ? View.Key.ToArray() : null,
        View.HasValue ? View.Value.ToArray() : null,
        HeadersOf(View));

    /// <summary>Reuses and updates <paramref name="names"/>: the last header name seen at each position.</summary>
    public static KeyValuePair<string, byte[]?>[] HeadersOf(in RecordView view, string?[]? names = null)
    {
        if (view.HeaderCount == 0)
            return [];

        var headers = new KeyValuePair<string, byte[]?>[view.HeaderCount];
        int next = 0;
        foreach (RecordHeaderView header in view.Headers)
        {
            string? name = names?[next % names.Length];
            if (name is null || !Ascii.Equals(header.Key, name))
                name = Encoding.UTF8.GetString(header.Key);
            names?[next % names.Length] = name;
            headers[next++] = new(name, header.HasValue ? header.Value.ToArray() : null);
        }

        return headers;
    }
}
