using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Services;

/// <summary>
/// Appends another cluster's batches at their own offsets (docs/design/administration.md). Thread-safe.
/// </summary>
internal sealed class CopyService(PartitionFinder finder, IPartitions partitions, Deadlines deadlines)
{
    /// <summary>A running copy sends a request for each partition far more often.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    private const int MaxInFlight = 512;

    /// <summary>When the copy of each partition that this broker leads last succeeded, or may have begun.</summary>
    private readonly ConcurrentDictionary<PartitionId, long> _progress = new();

    /// <summary>Health is checked only on request, so a copy that is new to a check may be as old as this.</summary>
    private long _checkedAt = deadlines.Time.GetTimestamp();

    public void Register(HealthConditions health) => health.Add(
        "topic_copy_stalled", Severity.Warning,
        () => FindStalled() is { Count: > 0 and int count }
            ? $"The copy of {count} partition(s) from another cluster has stopped, and their topics refuse writes. "
                + "Run 'broker migrate copy' again, or 'broker migrate cancel'."
            : null,
        (image, _) => Affected.Partitions(image, FindStalled()));

    /// <param name="records">Whole batches, which must continue the log. There may be none.</param>
    /// <param name="logStart">The source's, which the partition then adopts.</param>
    public async Task<(ErrorCode Code, string? Message)> AppendAsync(
        CallContext call, long owner, PartitionId id, ProduceBatch records, Offset logStart)
    {
        ErrorCode error = finder.FindTopic(call, AclOperation.Write, new(null, id.Topic), out TopicImage? topic);
        if (topic is null)
            return (error, null);
        if (finder.Authorizer.DenialOfCopy(call, topic.Name) is { } denial)
            return denial;
        if (finder.Image.RunningCopyOf(id.Topic)?.Owner != owner)
            return (ErrorCode.InvalidProducerEpoch, "This run of the copy does not own the topic.");
        if (partitions.Find(id) is not Partition { IsAttached: true, Status.IsLeaderReady: true } partition)
            return (ErrorCode.NotLeaderOrFollower, null);

        var terms = new AppendOptions(-1, deadlines.After(call.Timeout)) { CopyOwner = owner };
        ProduceOutcome outcome = await AppendAllAsync(partition, records with { Client = call.Client }, terms);
        if (outcome.Fault == PartitionFault.OffsetOutOfRange)
            return (ErrorCode.OffsetOutOfRange, "The batch does not start at the end of the log.");
        if (outcome.Fault != PartitionFault.None)
            return (FaultCode.OfProduce(outcome.Fault), outcome.Message);

        Offset start = Offset.Min(logStart, partition.HighWatermark);
        if (start > partition.Replica.LogStart
            && ProtectionGuard.Refuse(finder.Image, topic.Name, Removal.DeleteRecords) is null)
        {
            DeleteOutcome deletion =
                await partition.DeleteRecordsAsync(start, followsSource: true, call.Timeout, call.Cancellation);
            error = FaultCode.OfDelete(deletion.Fault);
        }

        _progress[id] = deadlines.Time.GetTimestamp();
        return (error, null);
    }

    /// <summary>Returns the first failure. It waits for every batch, because they refer to the request.</summary>
    private static async Task<ProduceOutcome> AppendAllAsync(
        Partition partition, ProduceBatch records, AppendOptions terms)
    {
        Queue<Task<ProduceOutcome>> inFlight = [];
        ProduceOutcome outcome = new(PartitionFault.None);
        while (records.Length > 0 && outcome.Fault == PartitionFault.None)
        {
            // Validation refuses a remainder that is not a whole batch.
            long declared = records.Length < RecordBatchLayout.HeaderSize
                ? 0
                : RecordBatchHeader.Read(records.Buffer.Span[records.Start..]).SizeInBytes;
            int length = declared >= RecordBatchLayout.HeaderSize && declared <= records.Length
                ? (int)declared
                : records.Length;
            inFlight.Enqueue(AppendAsync(records with { Length = length }));
            records = records with { Start = records.Start + length, Length = records.Length - length };
            if (inFlight.Count >= MaxInFlight)
                outcome = await inFlight.Dequeue();
        }

        foreach (Task<ProduceOutcome> append in inFlight)
        {
            ProduceOutcome next = await append;
            outcome = outcome.Fault == PartitionFault.None ? next : outcome;
        }

        return outcome;

        async Task<ProduceOutcome> AppendAsync(ProduceBatch batch) => await partition.ProduceAsync(batch, terms);
    }

    private List<PartitionId> FindStalled()
    {
        long now = deadlines.Time.GetTimestamp();
        long since = Interlocked.Exchange(ref _checkedAt, now);
        if (finder.Image.TopicCopies.IsEmpty && _progress.IsEmpty)
            return [];
        HashSet<PartitionId> led =
        [
            .. partitions.All().OfType<Partition>()
                .Where(each => each is { Status.IsLeader: true, RunningCopy: not null }).Select(each => each.Id),
        ];
        foreach (PartitionId id in _progress.Keys.Except(led))
            _progress.TryRemove(id, out _);
        return [.. led.Where(id => deadlines.Time.GetElapsedTime(_progress.GetOrAdd(id, since), now) >= StallTimeout)];
    }
}
