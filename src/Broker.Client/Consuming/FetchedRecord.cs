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

    public static KeyValuePair<string, byte[]?>[] HeadersOf(in RecordView view)
    {
        if (view.HeaderCount == 0)
            return [];

        var headers = new KeyValuePair<string, byte[]?>[view.HeaderCount];
        int next = 0;
        foreach (RecordHeaderView header in view.Headers)
            headers[next++] = new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null);
        return headers;
    }
}
