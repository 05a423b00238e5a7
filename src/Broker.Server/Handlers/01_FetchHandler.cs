using System.Runtime.CompilerServices;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;
using Broker.Storage;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.FetchRequest, Broker.Protocol.Messages.FetchResponse>;

namespace Broker.Server.Handlers;

/// <summary>
/// Fetch, versions 4 to 18, by topic name up to 12 and by topic id from 13 on. Waits up to max_wait for min_bytes; the
/// first batch is returned however large it is. A full fetch lists all its partitions, and an incremental one only the
/// changes to its session (KIP-227); both become a <see cref="FetchRound"/>. A client without sessions gets an
/// <see cref="ImplicitSession"/>. A consumer that sends its rack may be redirected to a replica in that rack (KIP-392).
/// The replica id is ignored, because brokers replicate with Raft.
/// </summary>
internal sealed class FetchHandler(
    FetchService fetch,
    FetchSessionCache sessions,
    PartitionFinder finder,
    FetchEncoding encoding,
    ControlledShutdown shutdown,
    RefreshErrors refresh,
    RequestLimits limits) : MessageHandler<FetchRequest, FetchResponse>(ApiKey.Fetch)
{
    private const int InitialEpoch = 0;
    private const int FinalEpoch = -1;
    private const short FirstById = 13;
    private const short FirstWithLeaders = FetchEncoding.FirstWithLeaders;

    /// <summary>A fetch with a shorter max wait would return nothing and be repeated until its download ends.</summary>
    private const int DownloadWaitMs = 500;

    /// <summary>A list is in use only from decoding to <see cref="Begin"/>, so each thread needs one.</summary>
    private const int MaxKeptLists = 16;

    private readonly StripedPool<ListedPartitions> _lists = new(MaxKeptLists);

    public override bool Overlaps => true;

    protected override IDisposable RentSink() => _lists.TryTake() ?? new ListedPartitions(_lists);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        FetchRequest request = exchange.Request;
        FetchRound round = fetch.Rent();
        TrackedPartitions? session;
        using (var listed = (ListedPartitions)exchange.Kept!)
        {
            exchange.Kept = round;
            exchange.Response.ErrorCode = Begin(round, request, listed, context, out session);
        }

        if (exchange.Response.ErrorCode != ErrorCode.None)
            return true;

        try
        {
            LimitToQuota(request, context);
            bool refreshes = refresh.TakeDueForFetch(context);
            session?.Gather(request, round, ConditionsOf(round, request, context), addsAll: refreshes);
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
            bool redirects = shutdown.IsInProgress && round.Has(ErrorCode.NotLeaderOrFollower);
            if (redirects && !await RedirectAsync(round, context))
                return false;

            context.Charge(ClientQuota.ConsumerByteRate, fetch.Complete(round));
            Answer(exchange, round, session, context);
            return true;
        }
        finally
        {
            (session as ImplicitSession)?.End();
        }
    }

    // At most one second's worth per response keeps throttle times short.
    private static void LimitToQuota(FetchRequest request, in RequestContext context)
    {
        if (context.Quotas?.LimitOf(context.Call, ClientQuota.ConsumerByteRate) is { } rate && rate < request.MaxBytes)
            (request.MaxBytes, request.MinBytes) = ((int)rate, Math.Min(request.MinBytes, (int)Math.Ceiling(rate / 2)));
    }

    private FetchConditions ConditionsOf(FetchRound round, FetchRequest request, in RequestContext context) =>
        fetch.ConditionsOf(context.Call, round, request.IsolationLevel == 1, request.RackId);

    private void Locate(
        FetchRound round, int from, FetchRequest request, TrackedPartitions? session, in RequestContext context)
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

    private ErrorCode Begin(
        FetchRound round,
        FetchRequest request,
        ListedPartitions listed,
        in RequestContext context,
        out TrackedPartitions? kept)
    {
        kept = null;
        (int most, Principal user) = (limits.MaxPartitions, context.Call.Principal);
        if (request.SessionEpoch is InitialEpoch or FinalEpoch)
        {
            sessions.Close(request.SessionId, user);
            if (listed.All.Length > most)
                return ErrorCode.InvalidRequest;
            kept = BeginFull(round, request, listed, context);
            return ErrorCode.None;
        }

        if (sessions.Use(request.SessionId, user) is not { } session)
            return ErrorCode.FetchSessionIdNotFound;

        int before = session.Count;
        ErrorCode refusal = session.Begin(request, listed, context.Version >= FirstById, most);
        if (session.Count > 0 && session.Count <= most && (session.Count <= before || sessions.Fits(0)))
        {
            kept = session;
            return refusal;
        }

        // The response is that of a full fetch.
        sessions.Close(session.Id, user);
        if (refusal == ErrorCode.None)
            session.Gather(request, round, ConditionsOf(round, request, context), addsAll: true);
        return refusal;
    }

    private ImplicitSession? BeginFull(
        FetchRound round, FetchRequest request, ListedPartitions listed, in RequestContext context)
    {
        if (request.SessionEpoch == FinalEpoch && !fetch.MayRedirect(request.RackId)
            && sessions.Implicit.TryBegin(context.Session, listed, context.Version) is { } session)
        {
            // A full fetch finds its topics when it arrives, so a name must not come to mean a newer topic in a wait.
            round.PinnedImage = fetch.CurrentImage;
            return session;
        }

        listed.AddTo(round, request.IsolationLevel == 1);
        return null;
    }

    private async ValueTask WaitAsync(
        FetchRound round, FetchRequest request, TrackedPartitions? session, RequestContext context)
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
            if (session?.Gather(request, round, ConditionsOf(round, request, context)) == false)
                wait.End();
            if (round.Count > located)
            {
                Locate(round, located, request, session, context);

                // The client's order decides which partitions get the response's bytes.
                if (session is ImplicitSession)
                    round.SortByTurn();
            }

            ServeAsFollower(round, context);
        }
    }

    private void Answer(Answers exchange, FetchRound round, TrackedPartitions? tracked, in RequestContext context)
    {
        (FetchRequest request, FetchResponse response) = (exchange.Request, exchange.Response);
        if (tracked is ImplicitSession implicitSession)
        {
            encoding.Fill(response, round, implicitSession.Listed, context);
            implicitSession.Settle(round);
            return;
        }

        if (tracked is FetchSession session)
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

        encoding.Fill(response, round, context);
    }
}
