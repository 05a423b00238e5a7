using System.Text.Json;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Transient;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Redrives the messages that a dead-letter exchange has put into another queue. It receives those of the one queue,
/// writes them back and then accepts them, so a failure can duplicate one step's messages and loses none. Dead letters
/// in a topic are left to the <see cref="Redriver"/>. Thread-safe.
/// </summary>
internal sealed class ExchangeRedriver(
    IClusterView cluster, QueueNames names, LetterTargets targets, JobBrowser browser, Redriver topics, IRouter router,
    RedriveCapacity capacity, Authorizer authorizer, AuditLog audit, TimeProvider time)
{
    private const int BatchRecords = 1000;

    /// <summary>Distinguishes a <see cref="QueueCursor"/> from a <see cref="RedriveCursor"/>.</summary>
    private const string CursorPrefix = "queue:";

    private static readonly TimeSpan ReceiveWait = TimeSpan.FromMilliseconds(500);
    private static readonly RouteError Full = new(ErrorCode.PolicyViolation, "The queue is full or unavailable.");

    public async Task<RedriveResponse> StepAsync(CallContext call, RedriveStepRequest request)
    {
        if (string.IsNullOrWhiteSpace(request.Group)
            || (await names.FindAsync(call, request.Group)).Declaration is not { IsNative: false } queue)
        {
            return await topics.StepAsync(call, request);
        }

        QueueCursor? cursor = Decode(request.Cursor);
        Destination? source = cursor is null
            ? await targets.FindAsync(call, queue, request.DeadLetterTopic)
            : targets.FindVisible(call, new(cursor.Source)) ?? throw Deleted("the queue that has the dead letters");
        if (source is not null)
            targets.RequireUnambiguous(queue, source);

        // Like the source, the target is first a queue of the same virtual host.
        if (source is not null && request.TargetTopic is { } named
            && cluster.Image.FindDeclaration(queue.VirtualHost, named) is { } declared)
        {
            request = !declared.IsTransient
                ? request with { TargetTopic = declared.Topic }
                : throw new AdminException(ErrorCode.InvalidRequest, $"the target '{named}' is a transient queue");
        }

        if (source is { IsQueue: false } && queue.IsTransient && request.TargetTopic is null)
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"a redrive from the topic '{source.Name}' cannot write to a transient queue; name a target topic");
        }

        if (source is not { IsQueue: true } || (cursor is null && request.Cursor is not null))
        {
            request = request with { Group = queue.Topic, DeadLetterTopic = source?.Name ?? request.DeadLetterTopic };
            return await topics.StepAsync(call, request, source is null ? null : queue);
        }

        Destination target = request.TargetTopic is { } other
            ? await ResolveAsync(call, other)
            : targets.Find(queue.Id) ?? throw Deleted("the queue");
        if (target.Id == source.Id)
            throw new AdminException(ErrorCode.InvalidRequest, "the target is the queue that has the dead letters");
        if (!request.DryRun)
            Authorize(call, source, target);
        capacity.RequireKeeping(target);
        if (cursor is null)
        {
            if (!request.DryRun)
                audit.Changed(call, "StartRedrive", $"{Resource.Group(queue.Topic)}");
            return Continue(source, new(source.Id.Value, time.GetUtcNow().ToUnixTimeMilliseconds(), request.DryRun));
        }

        long limit = Math.Clamp(request.MaxRecords - cursor.Redriven ?? BatchRecords, 0, BatchRecords);
        if (cursor.IsMoved || request.DryRun || limit == 0)
            return await CountAsync(call, request, queue, source, cursor with { IsMoved = true });
        int moved = await MoveAsync(call, queue, source, target, new((int)limit, ReceiveWait)
        {
            Selector = $"JMSTimestamp <= {cursor.Until} AND {DeathHistory.SelectorOf(queue.Name)}",
        });
        return Continue(source, cursor with { Redriven = cursor.Redriven + moved, IsMoved = moved == 0 });
    }

    private static AdminException Deleted(string what) => new(ErrorCode.UnknownTopicOrPartition, $"{what} was deleted");

    private static QueueCursor? Decode(string? text)
    {
        try
        {
            return text?.StartsWith(CursorPrefix, StringComparison.Ordinal) == true
                ? JsonSerializer.Deserialize(text.AsSpan(CursorPrefix.Length), RedriveJson.Default.QueueCursor)
                : null;
        }
        catch (JsonException)
        {
            throw new AdminException(ErrorCode.InvalidRequest, "the cursor is not from a redrive; begin without one");
        }
    }

    private static RedriveResponse Continue(Destination source, QueueCursor cursor) => new(
        source.Name, cursor.Redriven, cursor.Skipped, IsComplete: false,
        CursorPrefix + JsonSerializer.Serialize(cursor, RedriveJson.Default.QueueCursor));

    private async Task<Destination> ResolveAsync(CallContext call, string topic)
    {
        using ICallerSession session = router.Open(call);
        return (await session.ResolveAsync(topic, AclOperation.Describe)).OrThrow();
    }

    /// <summary>As for a consumer of the source, and a producer to the target.</summary>
    private void Authorize(CallContext call, Destination source, Destination target)
    {
        if (cluster.Image.Topology.FindQueue(source.Id) is { IsTransient: true } transient)
            names.RequireRead(call, transient);
        else
            Require(AclOperation.Read, targets.ResourceOf(source, AclResourceType.Group));
        Require(AclOperation.Read, targets.ResourceOf(source));
        Require(AclOperation.Write, targets.ResourceOf(target));

        void Require(AclOperation operation, Resource resource) =>
            AdminException.ThrowIfFailed(authorizer.Denial(call, operation, resource));
    }

    private async Task<int> MoveAsync(
        CallContext call, QueueDeclaration queue, Destination source, Destination target, FetchOptions options)
    {
        using ICallerSession session = router.Open(call with { IsAuthorized = true });
        await ByteRates.AwaitAsync(call, session, ClientQuota.ConsumerByteRate, time);
        await ByteRates.AwaitAsync(call, session, ClientQuota.ProducerByteRate, time);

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
            [.. letters.Select(each => DeathHistory.Restore(each, signer, target.Id != queue.Id))];
        int fitting = await capacity.CountFittingAsync(call, session, target, records);
        ProduceResult[] results =
        [
            .. fitting == 0 ? [] : await session.ProduceAsync(target, records[..fitting]),
            .. Enumerable.Repeat(new ProduceResult(0, -1, Full), letters.Count - fitting),
        ];
        var receipts = letters.Zip(results).ToLookup(each => each.Second.Error is null, each => each.First.Receipt);
        RouteError?[] accepted = await SettleAsync([.. receipts[true]], Settlement.Accept);
        await SettleAsync([.. receipts[false]], Settlement.Return);
        audit.Changed(call, "Redrive", $"{Resource.Group(queue.Topic)}", $"records={accepted.Length}");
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
    private async Task<RedriveResponse> CountAsync(
        CallContext call, RedriveStepRequest request, QueueDeclaration queue, Destination source, QueueCursor cursor)
    {
        string id = source.Owner is null ? source.Name : TransientIds.Of(source.Id);
        PeekJobsResponse page = await browser.PeekAsync(call, new(id, BatchRecords, cursor.After));
        foreach (PeekedJob job in page.Jobs.Where(each => each.Timestamp <= cursor.Until))
        {
            if (DeathHistory.LastQueueIn(job.Headers) != queue.Name)
                cursor = cursor with { Skipped = cursor.Skipped + 1 };
            else if (request.DryRun && !job.IsLocked && !(cursor.Redriven >= request.MaxRecords))
                cursor = cursor with { Redriven = cursor.Redriven + 1 };
            else if (request.DryRun && job.IsLocked)
                cursor = cursor with { HasMore = true };
            else
                return new(source.Name, cursor.Redriven, cursor.Skipped, IsComplete: false);
        }

        return page.Next is { } next
            ? Continue(source, cursor with { After = next })
            : new(source.Name, cursor.Redriven, cursor.Skipped, IsComplete: !cursor.HasMore);
    }
}
