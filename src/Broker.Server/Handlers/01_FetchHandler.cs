using System.Runtime.CompilerServices;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.FetchRequest, Broker.Protocol.Messages.FetchResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// Fetch, versions 4 to 18, by topic name up to 12 and by topic id from 13 on. Waits up to max_wait for min_bytes; the
/// first batch is returned however large it is. A full fetch lists all its partitions, and an incremental one only the
/// changes to its session (KIP-227); both become a <see cref="FetchRound"/>. A consumer that sends its rack may be
/// redirected to a replica in that rack (KIP-392). The replica id is ignored, because brokers replicate with Raft.
/// </summary>
internal sealed class FetchHandler(
    FetchService fetch,
    FetchSessionCache sessions,
    PartitionFinder finder,
    LeaderHints hints,
    ControlledShutdown shutdown,
    RefreshErrors refresh,
    RequestLimits limits) : MessageHandler<FetchRequest, FetchResponse>(ApiKey.Fetch)
{
    private const int InitialEpoch = 0;
    private const int FinalEpoch = -1;
    private const short FirstWithStorageError = 6;
    private const short FirstById = 13;
    private const short FirstWithLeaders = 16;

    /// <summary>A fetch with a shorter max wait would return nothing and be repeated until its download ends.</summary>
    private const int DownloadWaitMs = 500;

    public override bool Overlaps => true;

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        FetchRequest request = exchange.Request;
        FetchRound round = fetch.Rent();
        exchange.Kept = round;
        exchange.Response.ErrorCode = Begin(round, request, context, out FetchSession? session);
        if (exchange.Response.ErrorCode != ErrorCode.None)
            return true;

        // At most one second's worth per response keeps throttle times short.
        if (context.Quotas?.LimitOf(context.Call, ClientQuota.ConsumerByteRate) is { } rate && rate < request.MaxBytes)
            (request.MaxBytes, request.MinBytes) = ((int)rate, Math.Min(request.MinBytes, (int)Math.Ceiling(rate / 2)));
        bool refreshes = refresh.TakeDueForFetch(context);
        session?.Gather(request, round, ConditionsOf(request, context), addsAll: refreshes);
        Locate(round, 0, request, session, context);
        if (refreshes)
            refresh.Apply(round);
        ServeAsFollower(round, context);
        if (!await fetch.ReadAsync(round, request.MinBytes, request.MaxBytes))
        {
            if (round.AwaitsDownload && request.MaxWaitMs < DownloadWaitMs)
                (request.MaxWaitMs, request.MinBytes) = (DownloadWaitMs, Math.Min(request.MinBytes, 1));
            if (request.MaxWaitMs > 0)
                await WaitAsync(round, request, session, context);
        }

        fetch.RefuseExhausted(round, context.Session.LeaderSearch, TimeSpan.FromMilliseconds(request.MaxWaitMs));
        if (shutdown.IsInProgress && round.Has(ErrorCode.NotLeaderOrFollower) && !await RedirectAsync(round, context))
            return false;

        context.Charge(ClientQuota.ConsumerByteRate, fetch.Complete(round));
        Answer(exchange, round, session, context);
        return true;
    }

    private FetchConditions ConditionsOf(FetchRequest request, in RequestContext context) =>
        fetch.ConditionsOf(context.Call, request.IsolationLevel == 1, request.RackId);

    private void Locate(
        FetchRound round, int from, FetchRequest request, FetchSession? session, in RequestContext context)
    {
        fetch.Locate(context.Call, round, context.Version >= FirstById, request.RackId, from);
        session?.Watch(request, round, from, fetch);
        round.SetConnection(context.Session.Closed);
    }

    // A former leader keeps serving a consumer without leader hints until it refreshes its metadata. A stopping broker
    // does so until all of the consumer's partitions have new leaders, so that the consumer moves only once.
    private void ServeAsFollower(FetchRound round, in RequestContext context)
    {
        if (context.Version < FirstWithLeaders)
        {
            round.Stay(!shutdown.IsInProgress
                || !(shutdown.IsTransferred || (!round.OmitsQuiet && AreLedElsewhere(round.Parts, context.Listener))));
        }
    }

    private ValueTask<bool> RedirectAsync(FetchRound round, RequestContext context) => shutdown.RedirectAsync(
        context.Session,
        context.Version >= FirstWithLeaders,
        () => AreLedElsewhere(round.Parts.Where(part => part.Code == ErrorCode.NotLeaderOrFollower), context.Listener));

    private bool AreLedElsewhere(IEnumerable<FetchPart> parts, string listener) =>
        parts.All(part => finder.IsLedElsewhere(part.Topic, part.Index, listener));

    private ErrorCode Begin(FetchRound round, FetchRequest request, in RequestContext context, out FetchSession? kept)
    {
        kept = null;
        (int most, Principal user) = (limits.MaxPartitions, context.Call.Principal);
        if (request.SessionEpoch is InitialEpoch or FinalEpoch)
        {
            sessions.Close(request.SessionId, user);
            return FetchDecoding.TryAdd(round, request, most) ? ErrorCode.None : ErrorCode.InvalidRequest;
        }

        if (sessions.Use(request.SessionId, user) is not { } session)
            return ErrorCode.FetchSessionIdNotFound;

        int before = session.Count;
        ErrorCode refusal = session.Begin(request, context.Version >= FirstById, most);
        if (session.Count > 0 && session.Count <= most && (session.Count <= before || sessions.Fits(0)))
        {
            kept = session;
            return refusal;
        }

        // The response is that of a full fetch.
        sessions.Close(session.Id, user);
        if (refusal == ErrorCode.None)
            session.Gather(request, round, ConditionsOf(request, context), addsAll: true);
        return refusal;
    }

    private async ValueTask WaitAsync(
        FetchRound round, FetchRequest request, FetchSession? session, RequestContext context)
    {
        var wait = new FetchWait();
        Action end = wait.End;
        CallContext call = context.Call with { Timeout = context.LongPollOf(request.MaxWaitMs) };
        context.Session.BeginWait((short)ApiKey.Fetch, end);
        session?.BeginWait(wait);
        try
        {
            await fetch.WaitAsync(call, round, request.MinBytes, request.MaxBytes, wait, AddChanged);
        }
        finally
        {
            session?.EndWait(wait);
            context.Session.EndWait((short)ApiKey.Fetch, end);
        }

        void AddChanged()
        {
            int located = round.Count;
            if (session?.Gather(request, round, ConditionsOf(request, context)) == false)
                wait.End();
            if (round.Count > located)
                Locate(round, located, request, session, context);
            ServeAsFollower(round, context);
        }
    }

    private void Answer(Answers exchange, FetchRound round, FetchSession? session, in RequestContext context)
    {
        (FetchRequest request, FetchResponse response) = (exchange.Request, exchange.Response);
        if (session is not null)
        {
            if (!session.Settle(request, round))
            {
                response.ErrorCode = ErrorCode.InvalidFetchSessionEpoch;
                return;
            }

            response.SessionId = session.Id;
        }
        else if (request.SessionEpoch == InitialEpoch)
            response.SessionId = sessions.Open(round, context.Version >= FirstById, context.Call.Principal);

        Fill(response, round, context);
    }

    private void Fill(FetchResponse response, FetchRound round, in RequestContext context)
    {
        FetchResponse.FetchableTopicResponse? topic = null;
        FetchKey last = default;
        for (int i = 0; i < round.Count; i++)
        {
            FetchPart part = round[i];
            if (!part.IsTold)
                continue;

            if (topic is null || !part.Key.IsOfSameTopic(last))
            {
                topic = response.Responses.Add();
                (topic.Topic, topic.TopicId) = (part.Key.Name, part.Key.Topic);
            }

            last = part.Key;
            Fill(topic.Partitions.Add(), part, response, context);
        }
    }

    private void Fill(
        FetchResponse.PartitionData answer, FetchPart part, FetchResponse response, in RequestContext context)
    {
        answer.PartitionIndex = part.Index;
        answer.ErrorCode = part.Code == ErrorCode.KafkaStorageError && context.Version < FirstWithStorageError
            ? ErrorCode.NotLeaderOrFollower
            : part.Code;
        answer.Records = RecordBytes.Empty;
        AddAborted(answer, part);
        (answer.HighWatermark, answer.LastStableOffset, answer.LogStartOffset) = (-1, -1, -1);
        if (part.Partition is not null)
        {
            answer.HighWatermark = part.Outcome.HighWatermark.Value;
            answer.LastStableOffset = part.Outcome.LastStable.Value;
            answer.LogStartOffset = part.Outcome.LogStart.Value;
        }

        if (PartitionFinder.WantsHint(answer.ErrorCode))
            AddHint(answer, part, response, context);
        else if (answer.ErrorCode == ErrorCode.None && part.Outcome.Diverging is { } end)
            answer.DivergingEpoch = new() { Epoch = end.Epoch.Value, EndOffset = end.End.Value };
        else if (part.IsSentAway)
            answer.PreferredReadReplica = part.Preferred;
        else if (answer.ErrorCode == ErrorCode.None && part.Slices.Bytes > 0)
            answer.Records = new RecordBytes(part.Slices.Pieces);
    }

    // Null for read_uncommitted, whose clients ignore the list.
    private static void AddAborted(FetchResponse.PartitionData answer, FetchPart part)
    {
        answer.AbortedTransactions = part.Position.ReadCommitted ? answer.AbortedTransactions ?? new() : null;
        foreach (AbortedTransaction aborted in part.Outcome.Aborted ?? [])
        {
            FetchResponse.AbortedTransaction entry = answer.AbortedTransactions!.Add();
            (entry.ProducerId, entry.FirstOffset) = (aborted.Producer, aborted.First.Value);
        }
    }

    private void AddHint(
        FetchResponse.PartitionData answer, FetchPart part, FetchResponse response, in RequestContext context)
    {
        bool followsHints = context.Version >= FirstWithLeaders;
        if (hints.Find(answer.ErrorCode, part.Topic, part.Index, followsHints, context) is not var (leader, node))
            return;

        answer.CurrentLeader = new() { LeaderId = leader.Leader, LeaderEpoch = leader.Epoch.Value };
        foreach (FetchResponse.NodeEndpoint known in response.NodeEndpoints)
        {
            if (known.NodeId == leader.Leader)
                return;
        }

        FetchResponse.NodeEndpoint endpoint = response.NodeEndpoints.Add();
        (endpoint.NodeId, endpoint.Host, endpoint.Port) = (leader.Leader, node.Address.Host, node.Address.Port);
        endpoint.Rack = node.Rack;
    }
}
