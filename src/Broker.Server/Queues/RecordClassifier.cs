using System.Globalization;
using System.Text;
using Broker.Metadata;
using Broker.Protocol.Records;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Reads the traits of records under a group's config, and applies a selector. Not thread-safe.</summary>
internal sealed class RecordClassifier(QueueRules config, RecordFilter? filter = null)
{
    public bool HasFilter => filter is not null;

    /// <summary>Whether a scan also lists the message ids.</summary>
    public bool ReadsIds { get; init; }

    /// <summary>One that only selects.</summary>
    public static RecordClassifier Of(RecordFilter filter) => new(new(), filter);

    public bool Matches(in RecordView record, long timestamp)
    {
        Classify(record, timestamp, out bool isUnmatched);
        return !isUnmatched;
    }

    /// <summary>The last header of a name counts, and a malformed priority is ignored.</summary>
    public RecordTraits Classify(in RecordView record, long timestamp, out bool isUnmatched)
    {
        (int priority, uint correlation) = (config.MaxPriority > 0 ? 0 : RecordTraits.DefaultPriority, 0);
        scoped ReadOnlySpan<byte> group = default;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, QueueHeaders.GroupId) || header.Key.SequenceEqual("amqp.group-id"u8))
                group = header.Value;
            else if (Ascii.Equals(header.Key, QueueHeaders.CorrelationId)
                || (correlation == 0 && header.Key.SequenceEqual("JMSCorrelationID"u8)))
                correlation = RecordTraits.CorrelationOf(header.Value);
            else if (Ascii.Equals(header.Key, QueueHeaders.Priority))
                priority = PriorityOf(header.Value) ?? priority;
        }

        isUnmatched = filter?.Matches(record, timestamp, priority, group) == false;
        ulong hash = config.Ordering switch
        {
            ShareOrdering.Partition => 1,
            not ShareOrdering.None when !group.IsEmpty => RecordTraits.Hash(group),
            ShareOrdering.Key when !record.Key.IsEmpty => RecordTraits.Hash(record.Key),
            _ => 0,
        };
        return isUnmatched
            ? default
            : new(config.HasPriorities ? priority - RecordTraits.DefaultPriority : 0, hash, correlation);
    }

    private int? PriorityOf(ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? (int)Math.Min(number, HighestPriority())
            : null;

    /// <summary>Only a declared queue has priorities above 9.</summary>
    private int HighestPriority() => config switch
    {
        { MaxPriority: > 0 and int declared } => declared,
        { IsQuorum: true } => RecordTraits.MaxQuorumPriority,
        _ => RecordTraits.MaxPriority,
    };
}
