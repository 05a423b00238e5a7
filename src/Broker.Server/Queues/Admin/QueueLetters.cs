using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Takes a redrive's dead letters from the queue that a dead-letter exchange has put them into. It receives them,
/// writes them back and then accepts them, so a failure can duplicate one step's letters and loses none. Thread-safe.
/// </summary>
internal sealed class QueueLetters(
    IClusterView cluster, IRouter router, JobBrowser browser, RedriveCapacity capacity, AuditLog audit,
    TimeProvider time)
{
    private static readonly TimeSpan ReceiveWait = TimeSpan.FromMilliseconds(500);
    private static readonly RouteError Full = new(ErrorCode.PolicyViolation, "The queue is full or unavailable.");

    public RedriveCursor Begin(RedriveStep step) =>
        new QueueCursor(step.Source.Id.Value, time.GetUtcNow().ToUnixTimeMilliseconds(), IsMoved: step.IsDryRun);

    public async Task<RedriveResponse> MoveAsync(RedriveStep step, QueueCursor cursor, long? maxRecords)
    {
        capacity.RequireKeeping(step.Target!);
        long limit = Math.Clamp(maxRecords - cursor.Redriven ?? long.MaxValue, 0, Redriver.BatchRecords);
        if (cursor.IsMoved || step.IsDryRun || limit == 0)
            return await CountAsync(step, cursor with { IsMoved = true }, maxRecords);
        int moved = await ReceiveAsync(step, new((int)limit, ReceiveWait)
        {
            Selector = $"JMSTimestamp <= {cursor.Until} AND {DeathHistory.SelectorOf(step.Declared!.Name)}",
        });
        return (cursor with { Redriven = cursor.Redriven + moved, IsMoved = moved == 0 }).Continue(step);
    }

    private async Task<int> ReceiveAsync(RedriveStep step, FetchOptions options)
    {
        (CallContext call, Destination source, Destination target) = (step.Call, step.Source, step.Target!);
        using ICallerSession session = router.Open(call with { IsAuthorized = true });

        // Neither an auto-delete queue nor an exclusive consumer takes a passive receiver for a consumer.
        session.Identify(ConsumerTraits.Passive);
        IReadOnlyList<IncomingRecord> letters = QueueContents.RecordsOf(
            await session.ReceiveAsync(source, source.Name, options, CancellationToken.None));
        if (letters.Count == 0)
            return 0;

        long bytes = letters.Sum(each => each.Size);
        session.Charge(ClientQuota.ConsumerByteRate, bytes);
        session.Charge(ClientQuota.ProducerByteRate, bytes);
        MessageKeyCreated? signer = cluster.Image.Topology.MessageKey;
        OutgoingRecord[] records =
            [.. letters.Select(each => DeathHistory.Restore(each, signer, target.Id != step.Declared!.Id))];
        int fitting = await capacity.CountFittingAsync(call, session, target, records);
        ProduceResult[] results =
        [
            .. fitting == 0 ? [] : await session.ProduceAsync(target, records[..fitting]),
            .. Enumerable.Repeat(new ProduceResult(0, -1, Full), letters.Count - fitting),
        ];
        var receipts = letters.Zip(results).ToLookup(each => each.Second.Error is null, each => each.First.Receipt);
        RouteError?[] accepted = await SettleAsync([.. receipts[true]], Settlement.Accept);
        await SettleAsync([.. receipts[false]], Settlement.Return);
        audit.Changed(call, "Redrive", $"{Resource.Group(step.Group)}", $"records={accepted.Length}");
        if (results.Select(each => each.Error).FirstOrDefault(each => each is not null) is { } refusal)
        {
            throw new AdminException(
                refusal.Code,
                $"'{target.Name}' took {accepted.Length} more; the others stay in '{source.Name}': {refusal.Message}");
        }

        return Array.Find(accepted, each => each is not null) is { } failure
            ? throw new AdminException(
                failure.Code,
                $"{letters.Count} more were copied, and may also be in '{source.Name}': {failure.Message}")
            : letters.Count;

        async Task<RouteError?[]> SettleAsync(Receipt[] some, Settlement outcome) =>
            some is [] ? [] : await session.AcknowledgeAsync(source.Name, some, outcome);
    }

    /// <summary>
    /// Reads one page of what remains. A receive misses the messages that a consumer holds or has the sole right to, so
    /// only this shows that a redrive is complete.
    /// </summary>
    private async Task<RedriveResponse> CountAsync(RedriveStep step, QueueCursor cursor, long? maxRecords)
    {
        string id = cluster.Image.FindQueue(step.Source.Id)?.ExactId
            ?? throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"'{step.Source.Name}' was deleted");
        PeekJobsResponse page = await browser.PeekAsync(step.Call, new(id, Redriver.BatchRecords, cursor.After));
        foreach (PeekedJob job in page.Jobs.Where(each => each.Timestamp <= cursor.Until))
        {
            if (DeathHistory.LastQueueIn(job.Headers) != step.Declared!.Name)
                cursor = cursor with { Skipped = cursor.Skipped + 1 };
            else if (step.IsDryRun && !job.IsLocked && !(cursor.Redriven >= maxRecords))
                cursor = cursor with { Redriven = cursor.Redriven + 1 };
            else if (step.IsDryRun && job.IsLocked)
                cursor = cursor with { HasMore = true };
            else
                return cursor.End(step, isComplete: false);
        }

        return page.Next is { } next
            ? (cursor with { After = next }).Continue(step)
            : cursor.End(step, isComplete: !cursor.HasMore);
    }
}
