using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Configuration;

namespace Broker.Server.Partitions;

/// <summary>The checks of a produced batch that do not depend on the log end. Runs on the caller's thread.</summary>
internal static class BatchCheck
{
    public static ProduceOutcome BeingCopied { get; } = new(PartitionFault.OverBudget)
    {
        Message = "the topic is being copied from another cluster; write there until 'broker migrate cutover' has run",
    };

    /// <summary>The source has accepted the batch, so only this broker's own limits apply.</summary>
    public static BatchRules RulesOfCopy(TopicSettings settings, ResourceLimits limits)
    {
        BatchRules produced = RulesOf(settings, QueueTerms.None, limits, now: 0, isRecoded: false);
        return new(limits.MaxBatchBytes, OpenCompressed: true, produced.MaxInflatedBytes)
        {
            MaxBufferBytes = produced.MaxBufferBytes,
            IsStored = true,
        };
    }

    public static BatchRules RulesOf(
        TopicSettings settings, QueueTerms queue, ResourceLimits limits, long now, bool isRecoded)
    {
        var rules = new BatchRules(Math.Min(settings.MaxMessageBytes, limits.MaxBatchBytes), OpenCompressed: true)
        {
            MaxBufferBytes = limits.DecompressionBytes,
            RequiresKeys = settings.Compacts,
            Schedule = new ScheduleRules(
                now, settings.Deletes && !queue.Kind.OwnsTopic ? settings.RetentionMs : -1, settings.LogAppendTime),
            MinTimestamp = settings.LogAppendTime || settings.TimestampBeforeMaxMs == long.MaxValue
                ? null
                : now - settings.TimestampBeforeMaxMs,
            MaxTimestamp = settings.LogAppendTime || settings.TimestampAfterMaxMs > long.MaxValue - now
                ? null
                : now + settings.TimestampAfterMaxMs,
        };

        // Compaction and recompression hold all of a batch's records in memory.
        return settings.Compacts || isRecoded ? rules with { MaxInflatedBytes = limits.DecompressionBytes } : rules;
    }

    /// <summary>Sets a valid batch's timestamp type and max timestamp. Returns the header to be stored.</summary>
    public static RecordBatchHeader Stamp(Span<byte> batch, in BatchVerdict verdict, TopicSettings settings, long now)
    {
        if (settings.LogAppendTime)
            RecordBatchStamp.StampLogAppendTime(batch, now);
        else if (verdict.MaxCreateTime != verdict.Header.MaxTimestamp || verdict.Header.Attributes.IsLogAppendTime)
            RecordBatchStamp.StampCreateTime(batch, verdict.MaxCreateTime);
        else
            return verdict.Header;

        return RecordBatchHeader.Read(batch);
    }

    public static ProduceOutcome Reject(in BatchVerdict verdict, TopicSettings settings, in BatchRules rules) =>
        verdict.Fault == BatchFault.TooLarge
            ? TooLarge(verdict.Header.SizeInBytes, settings, rules)
            : new(verdict.ExceedsDecompressionLimit ? PartitionFault.BatchTooLarge : FaultOf(verdict.Fault))
            {
                Message = verdict.Message,
                BadRecord = verdict.BadRecord,
                RecordErrors = verdict.RecordErrors,
            };

    public static ProduceOutcome TooLarge(long bytes, TopicSettings settings, in BatchRules rules) =>
        new(PartitionFault.BatchTooLarge)
        {
            Message = bytes > settings.MaxMessageBytes && !rules.IsStored
                ? $"the batch has {bytes} bytes, max.message.bytes allows {settings.MaxMessageBytes}"
                : $"the batch has {bytes} bytes, and this broker replicates at most {rules.MaxBatchBytes} "
                    + "(under 64 MiB, and 1/24 of its heap); send smaller records",
        };

    public static ProduceOutcome Full(TopicSettings settings, QueueTerms queue) => new(PartitionFault.BacklogFull)
    {
        Reason = RefusalReason.BacklogFull,
        Message = $"the {(queue.Kind.OwnsTopic ? "queue" : "topic")} is full: this partition has reached "
            + $"{QueueConfigs.MaxBacklogBytes} ({settings.MaxBacklogBytes}); "
            + (queue.Kind.OwnsTopic ? "retry after its oldest jobs finish" : "delete records") + ", or raise the limit",
    };

    public static ProduceOutcome TooLong(QueueTerms queue) => new(PartitionFault.BacklogFull)
    {
        Reason = RefusalReason.LengthLimit,
        Message = $"the queue is full: this partition would exceed {QueueConfigs.MaxBacklogRecords} "
            + $"({queue.MaxLength}); retry after workers have taken jobs, or raise the limit",
    };

    private static PartitionFault FaultOf(BatchFault fault) => fault switch
    {
        BatchFault.Truncated or BatchFault.CorruptCrc => PartitionFault.CorruptBatch,
        BatchFault.InvalidRecord => PartitionFault.InvalidRecord,
        BatchFault.InvalidTimestamp => PartitionFault.InvalidTimestamp,
        BatchFault.UnsupportedMagic or BatchFault.UnsupportedCodec => PartitionFault.Unsupported,
        _ => throw new InvalidOperationException(
            string.Create(CultureInfo.InvariantCulture, $"Unexpected batch validation result {fault}.")),
    };
}
