using Broker.Model;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Queues;

/// <summary>ShareFetch, versions 1 and 2. Version 2 adds the record-limit acquire mode and lock renewal.</summary>
internal sealed class ShareFetchHandler(
    QueueService queues, ShareSessions sessions, PartitionFinder finder, ControlledShutdown shutdown, TimeProvider time)
    : MessageHandler<ShareFetchRequest, ShareFetchResponse>(ApiKey.ShareFetch)
{
    private const sbyte BatchOptimized = 0;
    private const sbyte RecordLimit = 1;

    public override bool Overlaps => true;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<ShareFetchRequest, ShareFetchResponse> exchange, RequestContext context)
    {
        (ShareFetchRequest request, ShareFetchResponse response) = (exchange.Request, exchange.Response);
        (string? group, string? member, int epoch) = (request.GroupId, request.MemberId, request.ShareSessionEpoch);
        ShareSessions.Session? session = null;
        (response.ErrorCode, response.ErrorMessage) = Validate(request) is { } invalid
            ? sessions.Check(context.Call, group, member) ?? (ErrorCode.InvalidRequest, invalid)
            : sessions.Use(context.Call, group, member, epoch, out session);
        if (session is not null)
            await FetchAsync(exchange, session, context);

        // Delays these errors, because stock clients retry them without a backoff.
        bool isRefused = response.ErrorCode == ErrorCode.ShareSessionLimitReached
            || (!request.IncludePolicy && response.Responses.Any(IsRefused));
        if (isRefused && request.MaxWaitMs > 0)
            await Task.Delay(TimeSpan.FromMilliseconds(request.MaxWaitMs), time, context.Session.Closed);
        return true;
    }

    private static bool IsRefused(ShareFetchResponse.TopicResponse topic) =>
        topic.Partitions.Any(static each => each.ErrorCode == SoleConsumers.Refused);

    private static bool IsValid(ShareFetchRequest.HeldRange range) =>
        range.FirstOffset >= 0 && range.LastOffset >= range.FirstOffset && range.LastOffset < long.MaxValue;

    /// <summary>Whether the fetch may skip drained partitions.</summary>
    private static bool IsOrdinary(ShareFetchRequest request) =>
        !request.IsExclusive && string.IsNullOrWhiteSpace(request.Selector);

    private static string? Validate(ShareFetchRequest request)
    {
        if (request.IsRenewAck && request is not { MaxBytes: 0, MinBytes: 0, MaxRecords: 0, MaxWaitMs: 0 })
            return "With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0.";
        if (request.ShareAcquireMode is not (BatchOptimized or RecordLimit))
            return "ShareAcquireMode must be 0 (batch_optimized) or 1 (record_limit).";
        if (request.ClaimsLocks && (request.MaxRecords != 0
            || !request.Topics.All(topic => topic.Partitions.All(each => each.HeldRecords.All(IsValid)))))
        {
            return "With ClaimsLocks, MaxRecords must be 0, and each held range needs ascending offsets.";
        }

        return request.ShareSessionEpoch == ShareSessions.InitialEpoch
            && request.Topics.Any(topic => topic.Partitions.Any(each => each.AcknowledgementBatches.Count > 0))
                ? "A request that opens a share session cannot acknowledge records."
                : null;
    }

    private static ShareParts Decode(ShareFetchRequest request, ShareRound round)
    {
        var parts = new ShareParts(round, request.IsRenewAck);
        foreach (ShareFetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (ShareFetchRequest.FetchPartition partition in topic.Partitions)
            {
                SharePart part = parts.Of(new PartitionId(topic.TopicId, partition.PartitionIndex));
                foreach (ShareFetchRequest.AcknowledgementBatch batch in partition.AcknowledgementBatches)
                    parts.Acknowledge(part, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);
                if (!request.ClaimsLocks)
                    continue;
                (part.Fetches, part.Claimed) = (true, part.Claimed ?? new());
                foreach (ShareFetchRequest.HeldRange range in partition.HeldRecords)
                    part.Claimed.Set(range.FirstOffset, range.LastOffset + 1, true);
            }
        }

        return parts;
    }

    private static ShareLimits LimitsOf(ShareFetchRequest request, in RequestContext context)
    {
        // At most one second's worth per response keeps throttle times short.
        double rate = context.Quotas?.LimitOf(context.Call, ClientQuota.ConsumerByteRate) ?? int.MaxValue;
        int maxBytes = (int)Math.Min(request.MaxBytes, rate);
        return new ShareLimits(request.MaxRecords, maxBytes, context.LongPollOf(request.MaxWaitMs))
        {
            MinBytes = Math.Min(request.MinBytes, maxBytes),
            CompletesBatches = request.ShareAcquireMode == BatchOptimized,
        };
    }

    private QuietShares.Conditions ConditionsOf(PartitionId[] partitions, in RequestContext context) =>
        new(partitions, finder.Image.Index, finder.Authorizer.Version, context.Call.Principal);

    private async ValueTask FetchAsync(
        Exchange<ShareFetchRequest, ShareFetchResponse> exchange, ShareSessions.Session session, RequestContext context)
    {
        (ShareFetchRequest request, ShareFetchResponse response) = (exchange.Request, exchange.Response);
        ShareRound round = queues.Begin(session.Key.Group, session.Key.Member);
        exchange.Kept = round;
        round.DefaultsToEarliest = request.DefaultToEarliest;
        ShareParts parts = Decode(request, round);
        HashSet<SharePart> named = [.. round.Parts];
        bool isFinal = request.ShareSessionEpoch == ShareSessions.FinalEpoch;
        IEnumerable<PartitionId> forgotten = request.ForgottenTopicsData.SelectMany(
            topic => topic.Partitions, (topic, index) => new PartitionId(topic.TopicId, index));
        if ((isFinal ? [] : sessions.Update(session, parts.ById.Keys, forgotten)) is not { } fetched)
        {
            response.ErrorCode = ErrorCode.ShareSessionLimitReached;
            response.ErrorMessage = "The share sessions on this broker have too many partitions.";
            return;
        }

        bool movesLocks = session.MovesLocks = request.MovesLocks;
        bool canSkip = fetched.Length >= QuietShares.MinPartitions && IsOrdinary(request);
        if (!canSkip)
            session.Quiet.Reset(round);
        fetched = request is { MaxRecords: > 0, MaxBytes: > 0 } ? fetched : [];
        List<PartitionId>? active = canSkip && fetched.Length > 0
            ? session.Quiet.TryBegin(round, ConditionsOf(fetched, context))
            : null;
        try
        {
            foreach (PartitionId id in active ?? fetched.AsEnumerable())
                parts.Fetch(id, movesLocks);
            if (active is not null)
            {
                round.AddChanged = () => Array.ConvertAll(
                    session.Quiet.TakeChanged(finder.Authorizer.Version), id => parts.Fetch(id, movesLocks));
                round.StopCompeting = session.Quiet.StopCompeting;
            }

            round.Consumer = new(ConsumerLifetime.Session, request.IsExclusive);
            (response.ErrorCode, response.ErrorMessage) = QueueService.Select(round, request.Selector)
                ?? (await RunAsync(round, LimitsOf(request, context), context), null);
        }
        finally
        {
            if (active is not null)
                session.Quiet.End(round);
        }

        if (!sessions.Delivered(session, round))
            round.Dispose();
        if (isFinal)
            sessions.Close(session);
        if (response.ErrorCode != ErrorCode.None)
            return;

        context.Charge(ClientQuota.ConsumerByteRate, round.Bytes);
        response.AcquisitionLockTimeoutMs = round.LockDurationMs;
        if (request.IncludePolicy && round.Config is { } config)
        {
            response.DeliveryLimit = config.DeliveryCountLimit;
            response.HasDeadLetterTopic = config.DeadLetterTopic is not null;
            response.SupportsTransactions = response.SupportsSelectors = response.SupportsExclusive = true;
        }

        response.MovesLocks = movesLocks;
        foreach (SharePart part in parts.ById.Values)
        {
            if (named.Contains(part) || part.Error != ErrorCode.None || part.Delivery.Ranges.Count > 0)
                Encode(part, response, context.Listener);
        }
    }

    private async ValueTask<ErrorCode> RunAsync(ShareRound round, ShareLimits limits, RequestContext context)
    {
        ErrorCode error;
        Action end = round.Wait.End;
        context.Session.BeginWait((short)ApiKey.ShareFetch, end);
        try
        {
            error = await queues.RunAsync(context.Call, round, limits);
        }
        finally
        {
            context.Session.EndWait((short)ApiKey.ShareFetch, end);
        }

        if (shutdown.IsInProgress)
        {
            await shutdown.RedirectAsync(context.Session, mustRespond: true, () => round.Parts.TrueForAll(
                part => part.Error != ErrorCode.NotLeaderOrFollower
                    || finder.IsLedElsewhere(part.Topic, part.Index, context.Listener)));
        }

        return error;
    }

    private void Encode(SharePart part, ShareFetchResponse response, string listener)
    {
        if (response.Responses.Count == 0 || response.Responses[^1].TopicId != part.Wanted.Id)
            response.Responses.Add().TopicId = part.Wanted.Id;
        ShareFetchResponse.PartitionData data = response.Responses[^1].Partitions.Add();
        (data.PartitionIndex, data.ErrorCode, data.ErrorMessage) = (part.Index, part.Error, part.Message);
        (data.AcknowledgeErrorCode, data.AcknowledgeErrorMessage) = (part.AcknowledgeError, part.AcknowledgeMessage);
        data.Records = new RecordBytes(part.Delivery.Batches);
        foreach (AcquiredRange range in part.Delivery.Ranges)
        {
            ShareFetchResponse.AcquiredRange acquired = data.AcquiredRecords.Add();
            (acquired.FirstOffset, acquired.LastOffset, acquired.DeliveryCount) = range;
        }

        if (part.Kept is { } kept)
        {
            data.IsClaimed = true;
            foreach (OffsetRun<bool> run in kept)
            {
                ShareFetchResponse.KeptRange range = data.KeptRecords.Add();
                (range.FirstOffset, range.LastOffset) = (run.First, run.End - 1);
            }
        }

        ErrorCode error = part.Error == ErrorCode.None ? part.AcknowledgeError : part.Error;
        if (!PartitionFinder.WantsHint(error)
            || !finder.TryFindHint(error, part.Topic, part.Index, listener, out var leader, out NodeAddress node))
        {
            return;
        }

        (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = (leader.Leader, leader.Epoch.Value);
        if (response.NodeEndpoints.All(known => known.NodeId != leader.Leader))
        {
            response.NodeEndpoints.Add(
                new() { NodeId = leader.Leader, Host = node.Address.Host, Port = node.Address.Port, Rack = node.Rack });
        }
    }
}
