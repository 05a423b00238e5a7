using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Takes a redrive's dead letters from the log of a topic. Each step is one transaction, which writes a batch together
/// with the position in that topic. It first claims the letters, so that the topic's own group cannot handle them too;
/// if it then fails, they wait for the next redrive. Thread-safe.
/// </summary>
internal sealed class TopicLetters(
    IClusterView cluster, Router router, GroupRequests groups, ShareGroupRequests shares, QueueContents contents,
    DeadLetterSpace space, RedriveCapacity capacity, LiveOptions options, RandomIds ids, AuditLog audit,
    TimeProvider time)
{
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HoldRetry = TimeSpan.FromMilliseconds(100);

    private RedriveEncoder Encoder => field ??= new(cluster, options, router.Decompression, time);

    public async Task<RedriveCursor> BeginAsync(RedriveStep step)
    {
        ReadPosition[] found = (await step.Session.FindOffsetsAsync(step.Source, ReadPosition.Latest)).OrThrow();
        long[] ends = [.. found.Select(each => each.Offset)];
        return new TopicCursor(ids.NewGuid(), step.Source.Id.Value, new long[ends.Length], ends, 0, 0);
    }

    public async Task<RedriveResponse> MoveAsync(RedriveStep step, TopicCursor cursor, long? maxRecords)
    {
        if (cursor.Topic != step.Source.Id.Value)
            throw new AdminException(ErrorCode.UnknownTopicId, "the dead-letter topic has changed; start again");
        try
        {
            (cursor, bool isAtLimit) = await TransferAsync(step, cursor, maxRecords);
            bool remains = cursor.NextPartition() >= 0;
            if (remains && !isAtLimit)
                return cursor.Continue(step);
            bool isFreed = !step.IsDryRun && await space.FreeAsync(step.Call, step.Group, step.Source.Id);
            return cursor.End(step, isComplete: !remains && !isFreed);
        }
        catch (AdminException e) when (e.Code is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch)
        {
            throw new AdminException(e.Code, "another redrive of this group has started");
        }
    }

    /// <summary>Copies one dead letter. False if it is not waiting.</summary>
    public async Task<bool> CopyAsync(RedriveStep step, RedriveRecordRequest request)
    {
        (int partition, long offset) = (request.Partition, request.Offset);
        (CallContext call, Destination source) = (step.Call, step.Source);
        if ((uint)partition >= source.Partitions)
            throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"{source.Name}-{partition} does not exist.");
        FetchResult page =
            await step.Session.ReadAsync(source, [new(partition, offset)], LimitsOf(1), CancellationToken.None);
        step.Session.Charge(ClientQuota.ConsumerByteRate, page.Records.Sum(record => record.Size));

        // A read at a deleted or aborted offset returns a later record.
        string position = $"{source.Name}-{partition} at offset {offset}";
        if (QueueContents.RecordsOf(page) is not [var found] || found.Offset != offset)
            throw new AdminException(ErrorCode.ResourceNotFound, $"There is no record in {position}.");

        RedriveBatch batch = new(step, groups, shares, Encoder);
        await batch.AddAsync(found, batch.OriginOf(found) ?? throw new AdminException(
            ErrorCode.InvalidRequest,
            $"The record in {position} is not a dead letter of '{step.Group}', or it has only its origin. "
            + "Check its broker-dlq-group and broker-dlq-omitted headers."));
        await using RedriveLease lease = new(contents, call, source, partition, ids.NewGuid());
        if (!request.Repeats && !await LeaseIfWaitingAsync(step, lease, partition, offset))
            return false;
        await batch.RequireFitAsync(capacity);
        if (step.IsDryRun)
            return true;

        // Unlike a step, this write can be refused by a full queue, so a claim would often be left behind.
        audit.Changed(call, "StartRedrive", $"{Resource.Group(step.Group)}", position);
        await batch.WriteAsync(step.Session.ProduceAsync);
        if (await TryMarkAsync(step, partition, LetterAction.MarkAhead, batch.Ranges()))
            return true;
        throw new AdminException(
            ErrorCode.RequestTimedOut,
            $"The record was copied, but it still counts as waiting: {source.Name}-{partition} is unavailable.");
    }

    /// <summary>False if the letter is not waiting. A dry run takes no lease.</summary>
    private async Task<bool> LeaseIfWaitingAsync(RedriveStep step, RedriveLease lease, int partition, long offset)
    {
        for (long start = time.GetTimestamp(); time.GetElapsedTime(start) < HoldTimeout;)
        {
            // Only a check that follows the lease stays true.
            bool mayCopy = step.IsDryRun || await lease.TryTakeAsync(LetterAction.Lease, [new(offset, offset + 1)]);
            var committed = await groups.FetchOffsetsAsync(
                step.Call with { IsAuthorized = true }, Redriver.IdOf(step.Group), stableIn: step.Source);
            bool isWaiting = committed.GetValueOrDefault(new(step.Source.Name, partition)).Offset <= offset
                && (await ReadAsync(step, new(partition, offset), 1)).Waiting.Any(each => each.Offset == offset);
            if (mayCopy || !isWaiting)
                return isWaiting;
            await Task.Delay(HoldRetry, time, step.Call.Cancellation);
        }

        throw new AdminException(
            ErrorCode.ConcurrentTransactions, "Another redrive is copying this dead letter. Try again when it ends.");
    }

    /// <summary>Moves one page of one partition, and returns the cursor after it.</summary>
    private async Task<(TopicCursor Cursor, bool IsAtLimit)> TransferAsync(
        RedriveStep step, TopicCursor cursor, long? limit)
    {
        // Beginning the transaction fences every earlier step, so the position that is read next is final.
        (CallContext call, Destination source, string id) = (step.Call, step.Source, Redriver.IdOf(step.Group));
        CallerTransaction? transaction =
            step.IsDryRun ? null : (await router.BeginTransactionAsync(call, id, TransactionTimeout)).OrThrow();
        var committed = await groups.FetchOffsetsAsync(call, id, stableIn: step.IsDryRun ? null : source);
        foreach (var (stored, at) in committed)
            cursor = stored.Topic == source.Name ? cursor.After(stored.Partition, at.Offset, at.Metadata) : cursor;
        if (cursor.NextPartition() is not (>= 0 and int partition))
            return (cursor, false);

        (RedriveBatch batch, TopicCursor before) = (new(step, groups, shares, Encoder), cursor);
        (cursor, bool isAtLimit) = await FillAsync(step, batch, cursor, partition, limit);
        await batch.RequireFitAsync(capacity);
        if (transaction is null)
            return (cursor, isAtLimit);

        await using RedriveLease lease = new(contents, call, source, partition, ids.NewGuid());
        if (!await lease.TryTakeAsync(LetterAction.SharedLease, batch.Ranges()))
        {
            // A single redrive is copying one of the letters, so the caller repeats this step.
            await Task.Delay(Redriver.LongestPause, time, call.Cancellation);
            return (before, false);
        }

        int handled = batch.RemoveSettled(await ClaimAsync(step, partition, batch.Ranges()));
        cursor = cursor with { Redriven = cursor.Redriven - handled };
        long copiedFrom = Math.Max(
            TopicCursor.CopiedFrom(committed.GetValueOrDefault(new(source.Name, partition))), batch.SkippedUpTo);
        try
        {
            await groups.CommitInTransactionAsync(
                call, id, transaction.Enlist(), new(source.Name, partition), cursor.Positions[partition],
                cursor.ToMetadata(copiedFrom));
            await batch.WriteAsync(transaction.ProduceAsync);
        }
        catch (AdminException)
        {
            await transaction.EndAsync(commit: false);
            throw;
        }

        RouteError? error = await transaction.EndAsync(commit: true);
        ErrorCode code = error is { MayHaveSucceeded: true } ? ErrorCode.RequestTimedOut : error?.Code ?? default;
        audit.Changed(call, "Redrive", Resource.Group(step.Group), code, $"records={batch.Count}");
        AdminException.ThrowIfFailed((ChangeResult)error with { Code = code });

        // The last range repeats the marks that earlier steps have missed, also those of older versions.
        LetterRange[] passed = [.. batch.Ranges(), new(copiedFrom, cursor.Positions[partition])];
        await TryMarkAsync(step, partition, LetterAction.Pass, passed);
        return (cursor, isAtLimit && handled == 0);
    }

    /// <summary>Adds one page of a partition to the batch, and returns the cursor after it.</summary>
    private async Task<(TopicCursor Cursor, bool IsAtLimit)> FillAsync(
        RedriveStep step, RedriveBatch batch, TopicCursor cursor, int partition, long? limit)
    {
        (long start, long end) = (cursor.Positions[partition], cursor.Ends[partition]);
        var (page, next) = await ReadAsync(step, new(partition, start), Redriver.BatchRecords);
        step.Session.Charge(ClientQuota.ConsumerByteRate, page.Sum(record => record.Size));
        foreach (IncomingRecord record in page.TakeWhile(each => each.Offset < end))
        {
            if (batch.OriginOf(record) is not { } origin)
            {
                cursor = cursor with { Skipped = cursor.Skipped + 1 };
                batch.SkippedUpTo = record.Offset + 1;
                continue;
            }

            if (cursor.Redriven >= limit)
                return (cursor.At(partition, record.Offset), true);
            await batch.AddAsync(record, origin);
            cursor = cursor with { Redriven = cursor.Redriven + 1 };
        }

        return (cursor.At(partition, Math.Min(next, end)), false);
    }

    private async Task<(IReadOnlyList<IncomingRecord> Waiting, long Next)> ReadAsync(
        RedriveStep step, ReadPosition from, int maxRecords)
    {
        var page = await contents.ReadLettersAsync(step.Call, step.Source, from, LimitsOf(maxRecords));
        return page.Next != from.Offset ? page : throw new AdminException(
            ErrorCode.LeaderNotAvailable, $"{step.Source.Name}-{from.Partition} is unavailable");
    }

    /// <summary>Waits briefly for the transactions that have acknowledged any of the records.</summary>
    private async Task<LetterReport> ClaimAsync(RedriveStep step, int partition, LetterRange[] ranges)
    {
        (CallContext call, Destination source) = (step.Call, step.Source);
        for (long start = time.GetTimestamp(); time.GetElapsedTime(start) < HoldTimeout;)
        {
            LetterReport claim = await contents.SendAsync(call, source, partition, new(LetterAction.Claim, ranges));
            if (!claim.IsHeld)
                return claim;
            await Task.Delay(HoldRetry, time, call.Cancellation);
        }

        throw new AdminException(
            ErrorCode.InvalidRecordState,
            $"an open transaction has acknowledged a dead letter in {source.Name}-{partition}; try again when it ends");
    }

    private Task<bool> TryMarkAsync(RedriveStep step, int partition, LetterAction action, LetterRange[] ranges) =>
        contents.TrySendAsync(
            step.Call with { Timeout = step.Call.Timeout / 3 }, step.Source, partition, new(action, ranges));

    private FetchOptions LimitsOf(int maxRecords) => new(maxRecords, TimeSpan.Zero)
    {
        MaxBytes = HeapShare.Redrive.Of(options.At(cluster.Image).Resources),
        SkipsDeleted = true,
        AllowsLargeRecords = true,
    };
}
