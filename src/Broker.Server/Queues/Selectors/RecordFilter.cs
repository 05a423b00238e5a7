using System.Text;
using Broker.Protocol.Records;

namespace Broker.Server.Queues.Selectors;

/// <summary>Replaces the values of identifiers with typed ones, if the record is in a protocol's own format.</summary>
internal delegate void TypedProperties(in RecordView record, Selector selector, object?[] values);

/// <summary>Evaluates a selector on the headers of records. Not thread-safe.</summary>
internal sealed class RecordFilter(Selector selector, TypedProperties? typed)
{
    private readonly object?[] _values = new object?[selector.Identifiers.Count];

    private readonly (string Name, byte[] Header, int At)[] _identifiers =
        [.. selector.Identifiers.Select(each => (each.Key, Encoding.UTF8.GetBytes(each.Key), each.Value))];

    public bool Matches(in RecordView record, long timestamp, int priority, ReadOnlySpan<byte> group)
    {
        foreach ((string name, byte[] header, int at) in _identifiers)
        {
            _values[at] = name switch
            {
                "JMSPriority" => (long)priority,
                "JMSTimestamp" => timestamp,
                "JMSDeliveryMode" => "PERSISTENT",
                "JMSExpiration" => 0L,
                "JMSXGroupID" when !group.IsEmpty => Encoding.UTF8.GetString(group),
                "JMSCorrelationID" => Find(record, "amqp.correlation-id"u8) ?? Find(record, header),
                "JMSMessageID" => Find(record, "amqp.message-id"u8) ?? Find(record, header),
                "JMSType" => Find(record, "amqp.subject"u8) ?? Find(record, header),
                _ => Find(record, header),
            };
        }

        typed?.Invoke(record, selector, _values);
        return selector.IsTrueFor(_values);
    }

    private static HeaderText? Find(in RecordView record, ReadOnlySpan<byte> name)
    {
        HeaderText? last = null;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Key.SequenceEqual(name))
                last = header.HasValue ? new(Encoding.UTF8.GetString(header.Value)) : null;
        }

        return last;
    }
}
