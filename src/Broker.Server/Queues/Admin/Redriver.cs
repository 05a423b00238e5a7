using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Sends dead letters back to their topics. Each step is one transaction, which writes a batch together with the
/// position in the dead-letter topic, so a step can be repeated on any broker. It first claims the letters, so that the
/// topic's own group cannot handle them too; if it then fails, they wait for the next redrive. Thread-safe.
/// </summary>
internal sealed class Redriver(
    IClusterView cluster,
    Router router,
    QueueRequests groups,
    QueueContents contents,
    DeadLetterSpace space,
    RedriveCapacity capacity,
    LiveOptions options,
    RandomIds ids,
    Authorizer authorizer,
    AuditLog audit,
    TimeProvider time)
{
    private const int BatchRecords = 1000;

    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HoldRetry = TimeSpan.FromMilliseconds(100);

    /// <summary>Limits the batches in memory.</summary>
    private readonly Turns _batches = new(4);

    private RedriveEncoder Encoder => field ??= new(cluster, options, router.Decompression, time);

    private BrokerOptions Options => options.At(cluster.Image);

    /// <summary>The consumer group and transactional id of a group's redrives.</summary>
    public static string IdOf(string group) => group + OffsetExpiry.RedriveSuffix;

    /// <param name="declared">The group's queue, if its dead-letter exchange has written to the topic.</param>
    public async Task<RedriveResponse> StepAsync(
        CallContext call, RedriveStepRequest request, QueueDeclaration? declared = null)
    {
        string id = IdOf(request.Group);
        if (!request.DryRun)
            Require(call, AclOperation.Write, Resource.TransactionalId(id));
        Require(call, request.DryRun ? AclOperation.Describe : AclOperation.Read, Resource.Group(id));
        if (request.TargetTopic is null)
            Require(call, AclOperation.Describe, Resource.Group(request.Group));

        using ICallerSession session = router.Open(call);
        Destination source =
            await FindSourceAsync(call, session, request.Group, request.DeadLetterTopic, request.TargetTopic);
        if (request.Cursor is null)
            return await BeginAsync(call, session, request, source);

        var cursor = RedriveCursor.Decode(request.Cursor);
        if (cursor.Topic != source.Id.Value)
            throw new AdminException(ErrorCode.UnknownTopicId, "the dead-letter topic has changed; start again");
        if (await PauseAsync(call, session))
            return ResponseOf(source, cursor, continues: true);
        try
        {
            RedriveBatch batch = new(call, session, groups, Encoder, request.Group, request.TargetTopic, request.DryRun)
            {
                Declared = declared,
            };
            RedriveResponse step =
                await InTurnAsync(call, () => MoveAsync(call, session, request, source, cursor, batch));
            return step.Cursor is null && !request.DryRun && await space.FreeAsync(call, request.Group, source.Id)
                ? step with { IsComplete = false }
                : step;
        }
        catch (AdminException e) when (e.Code is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch)
        {
            throw new AdminException(e.Code, "another redrive of this group has started");
        }
    }

    public async Task<RedriveResponse> CopyAsync(CallContext call, RedriveRecordRequest request)
    {
        (string group, int partition, long offset) = (request.Group, request.Partition, request.Offset);
        Require(call, request.DryRun ? AclOperation.Describe : AclOperation.Read, Resource.Group(group));
        using ICallerSession session = router.Open(call);
        Destination source = await FindSourceAsync(call, session, group, request.DeadLetterTopic, request.TargetTopic);
        if ((uint)partition >= source.Partitions)
            throw new AdminException(
                ErrorCode.UnknownTopicOrPartition, $"'{source.Name}' has no partition {partition}.");
        if (await PauseAsync(call, session))
            throw new AdminException(
                ErrorCode.ThrottlingQuotaExceeded, $"{call.Principal} exceeded a byte-rate quota.");

        return await InTurnAsync(call, CopyIfWantedAsync);

        async Task<RedriveResponse> CopyIfWantedAsync()
        {
            // A read at a deleted or aborted offset returns a later record.
            string position = $"{source.Name}-{partition} at offset {offset}";
            if (await ReadAsync(session, source, new(partition, offset)) is not [var found]
                || found.Offset != offset)
                throw new AdminException(ErrorCode.ResourceNotFound, $"There is no record in {position}.");

            var batch = new RedriveBatch(call, session, groups, Encoder, group, request.TargetTopic, request.DryRun);
            await batch.AddAsync(source, found, batch.OriginOf(found) ?? throw new AdminException(
                ErrorCode.InvalidRequest,
                $"The record in {position} is not a dead letter of '{group}', or it has only its origin. "
                + "Check its broker-dlq-group and broker-dlq-omitted headers."));
            await batch.RequireFitAsync(capacity);
            await using RedriveLease lease = new(contents.Letters, call, source, partition, ids.NewGuid());
            if (request.OnlyIfWaiting && !await LeaseIfWaitingAsync(call, lease, source, request))
                return new RedriveResponse(source.Name, Redriven: 0, Skipped: 1, IsComplete: true);
            if (!request.DryRun)
            {
                audit.Changed(call, "StartRedrive", $"{Resource.Group(group)}", position);
                session.Charge(ClientQuota.ProducerByteRate, batch.Bytes);
                await CopyOneAsync(call, session, group, source, partition, batch);
            }

            return new RedriveResponse(source.Name, Redriven: 1, Skipped: 0, IsComplete: true);
        }
    }

    private static RedriveResponse ResponseOf(Destination source, RedriveCursor cursor, bool continues) => new(
        source.Name, cursor.Redriven, cursor.Skipped, cursor.NextPartition() < 0, continues ? cursor.Encode() : null);

    private async Task<bool> IsPassedAsync(
        CallContext call, string group, Destination source, int partition, long offset, bool requireStable)
    {
        var committed = await groups.FetchOffsetsAsync(
            call with { IsAuthorized = true }, IdOf(group), stableIn: requireStable ? source : null);
        return offset < committed.GetValueOrDefault(new(source.Name, partition)).Offset;
    }

    private async Task<bool> IsWaitingAsync(
        CallContext call, string group, Destination source, int partition, LetterRange letter) =>
        !await IsPassedAsync(call, group, source, partition, letter.First, requireStable: true)
        && (await contents.Letters.SendAsync(call, source, partition, LetterAction.Count, letter)).Unsettled > 0;

    /// <summary>False if the letter is not waiting. A dry run takes no lease.</summary>
    private async Task<bool> LeaseIfWaitingAsync(
        CallContext call, RedriveLease lease, Destination source, RedriveRecordRequest request)
    {
        LetterRange letter = new(request.Offset, request.Offset + 1);
        for (long start = time.GetTimestamp(); time.GetElapsedTime(start) < HoldTimeout;)
        {
            // Only a check that follows the lease stays true.
            bool mayCopy = request.DryRun || await lease.TryTakeAsync(LetterAction.Lease, letter);
            bool isWaiting = await IsWaitingAsync(call, request.Group, source, request.Partition, letter);
            if (mayCopy || !isWaiting)
                return isWaiting;
            await Task.Delay(HoldRetry, time, call.Cancellation);
        }

        throw new AdminException(
            ErrorCode.ConcurrentTransactions, "Another redrive is copying this dead letter. Try again when it ends.");
    }

    private async Task CopyOneAsync(
        CallContext call, ICallerSession session, string group, Destination source, int partition, RedriveBatch batch)
    {
        LetterRange[] letter = batch.Ranges();
        bool isPassed = source.IsDeadLetterTopic
            && await IsPassedAsync(call, group, source, partition, letter[0].First, requireStable: false);

        // Unlike a step, this write can be refused by a full queue, so a claim would often be left behind.
        await batch.WriteAsync(session.ProduceAsync);
        if (!await TryMarkAsync(call, source, partition, isPassed ? LetterAction.Pass : LetterAction.MarkAhead, letter))
        {
            throw new AdminException(
                ErrorCode.RequestTimedOut,
                $"The record was copied, but it still counts as waiting: {source.Name}-{partition} is unavailable.");
        }
    }

    /// <summary>Waits briefly for the transactions that have acknowledged any of the records.</summary>
    private async Task<LetterReport> ClaimAsync(
        CallContext call, Destination source, int partition, LetterRange[] ranges)
    {
        for (long start = time.GetTimestamp(); time.GetElapsedTime(start) < HoldTimeout;)
        {
            LetterReport claim = await contents.Letters.SendAsync(call, source, partition, LetterAction.Claim, ranges);
            if (!claim.IsHeld)
                return claim;
            await Task.Delay(HoldRetry, time, call.Cancellation);
        }

        throw new AdminException(
            ErrorCode.InvalidRecordState,
            $"an open transaction has acknowledged a dead letter in {source.Name}-{partition}; try again when it ends");
    }

    private Task<bool> TryMarkAsync(
        CallContext call, Destination source, int partition, LetterAction action, LetterRange[] ranges) =>
        contents.Letters.TrySendAsync(call with { Timeout = call.Timeout / 3 }, source, partition, new(action, ranges));

    private async Task<RedriveResponse> BeginAsync(
        CallContext call, ICallerSession session, RedriveStepRequest request, Destination source)
    {
        long[] ends =
            [.. (await session.FindOffsetsAsync(source, ReadPosition.Latest)).OrThrow().Select(e => e.Offset)];
        if (!request.DryRun)
            audit.Changed(call, "StartRedrive", $"{Resource.Group(request.Group)}");
        return ResponseOf(source, new(ids.NewGuid(), source.Id.Value, new long[ends.Length], ends, 0, 0), true);
    }

    private async Task<RedriveResponse> MoveAsync(
        CallContext call, ICallerSession session, RedriveStepRequest request, Destination source, RedriveCursor cursor,
        RedriveBatch batch)
    {
        // Beginning the transaction fences every earlier step, so the position that is read next is final.
        (string group, string id) = (request.Group, IdOf(request.Group));
        CallerTransaction? transaction =
            request.DryRun ? null : (await router.BeginTransactionAsync(call, id, TransactionTimeout)).OrThrow();
        var committed = await groups.FetchOffsetsAsync(call, id, stableIn: request.DryRun ? null : source);
        foreach (var (stored, at) in committed)
            cursor = stored.Topic == source.Name ? cursor.After(stored.Partition, at.Offset, at.Metadata) : cursor;
        if (cursor.NextPartition() is not (>= 0 and int partition))
            return ResponseOf(source, cursor, continues: false);

        RedriveCursor before = cursor;
        (cursor, bool isAtLimit) = await FillAsync(call, batch, source, cursor, partition, request.MaxRecords);
        await batch.RequireFitAsync(capacity);
        if (transaction is not null)
        {
            await using RedriveLease lease = new(contents.Letters, call, source, partition, ids.NewGuid());
            if (!await lease.TryTakeAsync(LetterAction.SharedLease, batch.Ranges()))
            {
                // A single redrive is copying one of the letters, so the caller repeats this step.
                await Task.Delay(LongestPause, time, call.Cancellation);
                return ResponseOf(source, before, continues: true);
            }

            int handled = batch.RemoveSettled(await ClaimAsync(call, source, partition, batch.Ranges()));
            (cursor, isAtLimit) = (cursor with { Redriven = cursor.Redriven - handled }, isAtLimit && handled == 0);
            long copiedFrom = Math.Max(
                RedriveCursor.CopiedFrom(committed.GetValueOrDefault(new(source.Name, partition))), batch.SkippedUpTo);
            try
            {
                await groups.CommitOffsetAsync(
                    call, id, transaction.Enlist(), new(source.Name, partition), cursor.Positions[partition],
                    cursor.ToMetadata(copiedFrom));
                session.Charge(ClientQuota.ProducerByteRate, batch.Bytes);
                await batch.WriteAsync(transaction.ProduceAsync);
            }
            catch (AdminException)
            {
                await transaction.EndAsync(commit: false);
                throw;
            }

            RouteError? error = await transaction.EndAsync(commit: true);
            ErrorCode code = error is { MayHaveSucceeded: true } ? ErrorCode.RequestTimedOut : error?.Code ?? default;
            audit.Changed(call, "Redrive", Resource.Group(group), code, $"records={batch.Count}");
            AdminException.ThrowIfFailed(code, error?.Message);

            // The last range repeats the marks that earlier steps have missed, also those of older versions.
            LetterRange[] passed = [.. batch.Ranges(), new(copiedFrom, cursor.Positions[partition])];
            await TryMarkAsync(call, source, partition, LetterAction.Pass, passed);
        }

        return ResponseOf(source, cursor, continues: !isAtLimit && cursor.NextPartition() >= 0);
    }

    /// <summary>Adds one page of a partition to the batch, and returns the cursor after it.</summary>
    private async Task<(RedriveCursor Cursor, bool IsAtLimit)> FillAsync(
        CallContext call, RedriveBatch batch, Destination source, RedriveCursor cursor, int partition, long? limit)
    {
        using ICallerSession session = router.Open(call);
        (long start, long end) = (cursor.Positions[partition], cursor.Ends[partition]);
        (IReadOnlyList<IncomingRecord> page, long next) =
            await contents.ReadLettersAsync(call, source, new(partition, start), LimitsOf(BatchRecords));
        session.Charge(ClientQuota.ConsumerByteRate, page.Sum(record => record.Size));
        if (next == start)
            throw new AdminException(ErrorCode.LeaderNotAvailable, $"{source.Name}-{partition} is unavailable");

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
            await batch.AddAsync(source, record, origin);
            cursor = cursor with { Redriven = cursor.Redriven + 1 };
        }

        return (cursor.At(partition, Math.Min(next, end)), false);
    }

    private async Task<IReadOnlyList<IncomingRecord>> ReadAsync(
        ICallerSession session, Destination source, ReadPosition position)
    {
        FetchResult page = await session.ReadAsync(source, [position], LimitsOf(1), CancellationToken.None);
        session.Charge(ClientQuota.ConsumerByteRate, page.Records.Sum(record => record.Size));
        return QueueContents.RecordsOf(page);
    }

    private FetchOptions LimitsOf(int maxRecords) => new(maxRecords, TimeSpan.Zero)
    {
        MaxBytes = HeapShare.Redrive.Of(Options.Resources),
        SkipsDeleted = true,
        AllowsLargeRecords = true,
    };

    private async Task<Destination> FindSourceAsync(
        CallContext call, ICallerSession session, string group, string? source, string? target)
    {
        if (string.IsNullOrWhiteSpace(group))
            throw new AdminException(ErrorCode.InvalidGroupId, "the group id is blank");
        if (source is null)
        {
            // The config may have just been set through another broker. Without a quorum, the known one is used.
            Require(call, AclOperation.DescribeConfigs, Resource.Group(group));
            await cluster.BarrierAsync(LongestPause, call.Cancellation);
            source = DeadLetterTopics.Find(group, Options.Groups.Share.For(group, cluster.Image), cluster.Image);
        }

        if (string.IsNullOrEmpty(source))
        {
            throw new AdminException(
                ErrorCode.InvalidConfig,
                $"it has no {ShareConfigTable.DeadLetterTopic}; name the topic to redrive from");
        }

        return source == target
            ? throw new AdminException(ErrorCode.InvalidRequest, "the target is the dead-letter topic itself")
            : (await session.ResolveAsync(source, AclOperation.Read)).OrThrow();
    }

    /// <summary>Delays a caller that is over a byte-rate quota. True if it is still over it.</summary>
    private async Task<bool> PauseAsync(CallContext call, ICallerSession session)
    {
        TimeSpan pause = new[] { ClientQuota.ConsumerByteRate, ClientQuota.ProducerByteRate }
            .Max(quota => session.Charge(quota, 0));
        await Task.Delay(pause < LongestPause ? pause : LongestPause, time, call.Cancellation);
        return pause > LongestPause;
    }

    private async Task<RedriveResponse> InTurnAsync(CallContext call, Func<Task<RedriveResponse>> step)
    {
        await _batches.EnterAsync(call.Cancellation);
        try
        {
            return await step();
        }
        finally
        {
            _batches.Leave();
        }
    }

    private void Require(CallContext call, AclOperation operation, Resource resource)
    {
        if (authorizer.Denies(call, operation, resource))
            throw new AdminException(resource.DenialCode, $"{call.Principal} lacks {operation} on {resource}.");
    }
}
