using Broker.Client.Administration;
using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Client.Transactions;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Queues.Consuming;

/// <summary>
/// The share session with one broker. Requests are pipelined on one connection in epoch order, and their results are
/// applied in that order. The session ends with the connection, and so do its locks unless a claim finds them again.
/// Guarded by the state's lock.
/// </summary>
/// <remarks>
/// Acknowledgements are not piggybacked on fetches, because a long poll would delay their confirmation.
/// </remarks>
internal sealed class ShareSession(
    HostAndPort address, QueueState state, ConnectionPool pool, MetadataCache metadata, RecordDecoder decode)
{
    private const int MaxAcknowledgementsInFlight = 2;
    private const int MaxTransactionsInFlight = 16;
    private const int ClosingEpoch = -1;
    private const short FirstRenewVersion = 2;

    /// <summary>How often an idle exclusive consumer contacts a leader, which may be new and not know it.</summary>
    private static readonly TimeSpan AttachInterval = TimeSpan.FromSeconds(2);

    private readonly ClientOptions _options = state.Options;
    private readonly LeaderWatch _leaders = new(state.Options, pool, metadata);
    private readonly Queue<Call> _calls = [];
    private readonly FetchFailures _failures = new(state.Options.Clock);
    private Backoff _backoff = new(state.Options);
    private BrokerConnection? _connection;
    private int _epoch;
    private bool _isPolling;
    private long _nextAttach;

    public SessionPartitions Partitions { get; } = new();

    /// <summary>No fetch is sent before this time, after a failure or when throttled.</summary>
    public long NotBefore { get; private set; }

    public long LastFetchAt { get; private set; }

    /// <summary>Whether the last fetch returned records.</summary>
    public bool HasBacklog { get; private set; }

    public bool IsFetching { get; private set; }

    public bool IsBusy => _calls.Count > 0;

    public bool HasUnsent => Partitions.Active.Any(
        each => each.HasUnsent(false) || each.HasUnsent(true) || each.NextTransaction is not null);

    public bool CanFetch(long now) => !IsFetching && now >= NotBefore && Partitions.Values.Any(p => IsDue(p, now))
        && (state.SupportsExclusive || !state.Settings.Exclusive);

    /// <summary>Whether a request in flight can still change the partition's locks.</summary>
    public bool Awaits(SessionPartition partition) => _calls.Any(call => call.Partitions.Contains(partition));

    /// <inheritdoc cref="ShareFetcher.FindUnreadable"/>
    public string? FindUnreadable(TimeSpan time) => Partitions.Values.Where(each => each.IsWanted)
        .Select(each => _failures.Describe(each, time)).FirstOrDefault(problem => problem is not null);

    /// <summary>Starts the requests that were planned. Called by the fetcher's loop, outside the lock.</summary>
    public void StartCalls()
    {
        foreach (Call call in _calls.Where(call => call.Result is null))
        {
            call.Result = call.Start();
            _ = SignalAsync(call.Result);
        }

        async Task SignalAsync(Task result)
        {
            await result.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            state.Signal.Set();
        }
    }

    public void ApplyResults()
    {
        try
        {
            while (_calls.TryPeek(out Call? call) && call.Result is { IsCompleted: true } result)
            {
                result.GetAwaiter().GetResult().Invoke();
                _calls.Dequeue();
            }
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            Reset(mayKeepLocks: e is UnreachableException);
            (NotBefore, state.NeedsMetadata) = (Deadlines.After(_options, _backoff.Next()), true);
            _failures.OnFailedRequest(e.Message);
            Report(e);
        }
    }

    public void Fetch(int records, TimeSpan wait, long now)
    {
        (IsFetching, LastFetchAt) = (true, now);
        if (_connection is null)
        {
            Plan(TimeSpan.Zero, ConnectAsync);
            return;
        }

        ShareFetchRequest request = ShareRequests.Fetch(state, NextEpoch(), records, wait);
        ShareRequests.Toggle(request, Partitions.Active.Where(each => each.IsInSession != IsDue(each, now)));
        Send(request, Partitions.InSession, Partitions.InSessionByKey, wait);
    }

    /// <summary>Claims the locks of suspended partitions, and keeps an exclusive consumer attached.</summary>
    public void Claim(long now)
    {
        bool attaches = state.Settings.Exclusive && !IsFetching && now >= _nextAttach;
        IEnumerable<SessionPartition> candidates = attaches ? Partitions.Values : Partitions.Active;
        if (now < NotBefore || !candidates.Any(IsClaimed))
            return;
        if (IsFetching)
        {
            InterruptPoll(now);
            return;
        }

        IsFetching = true;
        SessionPartition[] claimed = [.. candidates.Where(IsClaimed)];
        if (_connection is null)
        {
            Plan(TimeSpan.Zero, ConnectAsync);
            return;
        }

        ShareFetchRequest request = ShareRequests.Claim(state, NextEpoch(), claimed);
        Send(request, claimed, claimed.ToDictionary(each => each.Key), TimeSpan.Zero);

        // Even without records: the response to a fetch may have been lost, and its locks moved.
        bool IsClaimed(SessionPartition each) => !each.IsLeaving && now >= each.NotBefore
            && (each.HasSuspendedLocks
                || (each.IsWanted && !state.IsClosed && (each.IsSuspended || (attaches && !state.IsRefused))));
    }

    public void SendAcknowledgements(long now)
    {
        int transactions =
            _calls.Count(call => call is { IsRenewal: false, Sent: [[{ Transaction: not null }, ..], ..] });
        foreach (bool isRenewal in (ReadOnlySpan<bool>)[true, false])
        {
            if (_calls.Count - transactions - (IsFetching ? 1 : 0) >= MaxAcknowledgementsInFlight)
                break;
            List<RecordLock>[] sent =
            [
                .. Partitions.Active.Where(each => each.HasUnsent(isRenewal))
                    .Select(each => each.TakeUnsent(isRenewal)).Where(records => records.Count > 0),
            ];
            if (sent.Length > 0 && isRenewal && _connection!.VersionOf(ApiKey.ShareAcknowledge) < FirstRenewVersion)
                Array.ForEach(sent, each => each[0].Partition.Apply(each, ErrorCode.UnsupportedVersion, null, now));
            else if (sent.Length > 0)
                Acknowledge(sent, isRenewal, NextEpoch(), now);
        }

        // A request names one transaction, so these cannot be batched while they wait.
        for (; transactions < MaxTransactionsInFlight && NextTransaction() is { } next; transactions++)
        {
            var sent = Partitions.Active.Select(each => each.TakeUnsent(next)).Where(records => records.Count > 0);
            Acknowledge([.. sent], isRenewal: false, NextEpoch(), now);
        }
    }

    /// <summary>Our broker ends a long poll when another request follows it; Apache Kafka waits it out.</summary>
    public void InterruptPoll(long now)
    {
        if (_isPolling)
            Acknowledge([], isRenewal: false, NextEpoch(), now);
    }

    /// <summary>Takes the next step toward closing the session, which releases its locks. True when done.</summary>
    public bool Close(long now)
    {
        if (Partitions.Values.Any(each => each.HasSuspendedLocks))
            return false;
        if (_epoch != 0 && !IsBusy && !HasUnsent)
        {
            foreach (SessionPartition partition in Partitions.Values)
                partition.LoseLocks();
            Acknowledge([], isRenewal: false, ClosingEpoch, now);
            _epoch = 0;
        }

        return _connection is null || (_epoch == 0 && !IsBusy);
    }

    /// <param name="mayKeepLocks">The broker may have closed the connection after transferring the locks.</param>
    public void Reset(bool mayKeepLocks)
    {
        _connection?.Close(new UnreachableException($"the share session with {address} has ended"));
        (_connection, _epoch, IsFetching, _isPolling, HasBacklog) = (null, 0, false, false, false);
        foreach (Call call in _calls.Where(call => state.MovesLocks || !call.IsRenewal))
        {
            foreach (List<RecordLock> records in call.Sent)
                records[0].Partition.Apply(records, ErrorCode.NetworkException, null, call.IsRenewal ? 0 : null);
        }

        _calls.Clear();
        foreach (SessionPartition partition in Partitions.Values)
        {
            partition.IsInSession = false;
            if (!mayKeepLocks)
                partition.LoseLocks();
            else if (partition.IsWanted || partition.Held.Count > 0)
                partition.Suspend();
        }
    }

    /// <summary>
    /// Notices a lost connection while no request is in flight. Keeps an idle one alive, since it holds the locks.
    /// </summary>
    public void CheckConnection(long now)
    {
        if (_connection is { IsBroken: true } && !IsBusy)
        {
            Reset(mayKeepLocks: true);
            state.NeedsMetadata |= state.MovesLocks;
        }
        else if (_connection is { IsIdle: true } && !IsBusy && !state.IsClosed && now >= NotBefore)
        {
            Ping(_connection);
        }
    }

    private static bool IsDue(SessionPartition partition, long now) =>
        partition is { IsWanted: true, IsSuspended: false } && now >= partition.NotBefore;

    private TransactionAcknowledgements? NextTransaction() =>
        Partitions.Active.Select(each => each.NextTransaction).FirstOrDefault(each => each is not null);

    private RequestException NoSelectors() =>
        ApacheKafka.Lacks($"share group '{state.GroupId}' can't use a selector at {address}");

    private RequestException NotExclusive() =>
        ApacheKafka.Lacks($"share group '{state.GroupId}' can't have an exclusive consumer at {address}");

    private int NextEpoch()
    {
        int epoch = _epoch;
        _epoch = epoch == int.MaxValue ? 1 : epoch + 1;
        return epoch;
    }

    private Call Plan(TimeSpan wait, Func<CancellationToken, Task<Action>> send)
    {
        TopicPartition[] watched = Partitions.Names;
        Call call = new(() => _leaders.WaitAsync(address, watched, wait, send, CancellationToken.None));
        _calls.Enqueue(call);
        _isPolling = false;
        return call;
    }

    private void Send(
        ShareFetchRequest request,
        SessionPartition[] partitions,
        IReadOnlyDictionary<(TopicId, int), SessionPartition> known,
        TimeSpan wait)
    {
        BrokerConnection connection = _connection!;
        Call call = Plan(wait, async token =>
        {
            // The buffer is released as soon as the records are deserialized.
            var (response, buffer) = await connection.SendPooledAsync(request, _options.RequestTimeout + wait, token)
                .ConfigureAwait(false);
            long received = _options.Clock.GetTimestamp();
            AcquiredRecords[] acquired =
            [
                .. from topic in response.Responses
                   from data in topic.Partitions
                   where known.ContainsKey((topic.TopicId, data.PartitionIndex))
                   select AcquiredRecords.Read(known[(topic.TopicId, data.PartitionIndex)], data, decode),
            ];
            buffer.Release();
            return () =>
            {
                Apply(response, acquired, received);
                _failures.OnResponse(request.MaxRecords > 0 ? known : null, acquired);
            };
        });
        (call.Partitions, _isPolling) = (partitions, wait > TimeSpan.Zero);
    }

    private void Ping(BrokerConnection connection) => Plan(TimeSpan.Zero, async token =>
    {
        // The locks are given up before the request timeout only if a new connection works and this one does not.
        if (!await connection.ProbeAsync(token).ConfigureAwait(false)
            && await pool.RespondsAsync(address, token).ConfigureAwait(false)
            && !await connection.ProbeAsync(token).ConfigureAwait(false))
        {
            throw new UnreachableException($"the network has dropped the idle connection to {address}");
        }

        return () => { };
    });

    private async Task<Action> ConnectAsync(CancellationToken token)
    {
        BrokerConnection connection = await pool.GetAsync(address, token).ConfigureAwait(false);
        return () => (_connection, IsFetching) = (connection, false);
    }

    private void Acknowledge(List<RecordLock>[] sent, bool isRenewal, int epoch, long now)
    {
        ShareAcknowledgeRequest request = ShareRequests.Acknowledge(state, epoch, sent, isRenewal);
        BrokerConnection connection = _connection!;
        Call call = Plan(TimeSpan.Zero, async token =>
        {
            var response = await connection.SendAsync(request, _options.RequestTimeout + state.Settings.MaxWait, token)
                .ConfigureAwait(false);
            return () => Apply(response, sent, isRenewal ? now : null);
        });
        (call.Sent, call.IsRenewal) = (sent, isRenewal);
        call.Partitions = Array.ConvertAll(sent, records => records[0].Partition);
    }

    private void Apply(ShareFetchResponse response, AcquiredRecords[] partitions, long received)
    {
        if (state.Settings.Exclusive && !(state.SupportsExclusive |= response.SupportsExclusive)
            && response.ErrorCode is ErrorCode.None or ErrorCode.UnsupportedVersion)
        {
            state.IsRefused = true;
            state.Fail(state.FatalError = NotExclusive());
        }

        Check(response.ErrorCode, response.ErrorMessage, response.ThrottleTimeMs, response.AcquisitionLockTimeoutMs);
        (IsFetching, _isPolling, HasBacklog) = (false, false, partitions.Any(each => each.Locks.Count > 0));
        (state.DeliveryLimit, state.HasDeadLetterTopic) = (response.DeliveryLimit, response.HasDeadLetterTopic);
        state.SupportsTransactions |= response.SupportsTransactions;
        state.MovesLocks |= response.MovesLocks;
        bool hasErrors = partitions.Any(each => each.Data.ErrorCode != ErrorCode.None);
        if (state is { Settings.Exclusive: true, SupportsExclusive: true })
            state.IsRefused = partitions.Any(each => each.Data.ErrorCode == ErrorCode.GroupMaxSizeReached);
        _nextAttach = Deadlines.After(_options, hasErrors ? _options.RetryBackoff : AttachInterval);

        // Fatal, because each retry would use up a delivery of records that belong to other consumers.
        if (state.Settings.Selector is not null && !response.SupportsSelectors)
            state.Fail(state.FatalError = NoSelectors());
        long expiresAt = received + Deadlines.Ticks(_options, state.LockDuration), now = _options.Clock.GetTimestamp();
        foreach ((SessionPartition partition, var data, List<RecordLock> locks, Exception? corruption) in partitions)
        {
            foreach (RecordLock record in locks)
            {
                (record.Since, record.ExpiresAt) = (now, expiresAt);
                partition.Add(record);
            }

            if (data.IsClaimed)
                partition.Resume(data.KeptRecords);
            else if (partition.IsSuspended && data.ErrorCode != ErrorCode.None && !Retriable.Is(data.ErrorCode))
                partition.LoseLocks();
            if (partition.IsSuspended
                || (metadata.Current.AddressOfLeader(partition.Name) is { } leader && leader != address))
            {
                partition.Suspend();
            }

            if (corruption is not null)
                state.Fail(corruption);
            if (data.ErrorCode == ErrorCode.None)
                continue;
            metadata.Hint(partition.Name, data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch, null);
            partition.NotBefore = Deadlines.After(_options, _backoff.Next());
            CheckLeader(partition, data.ErrorCode);
            Report(new RequestException(data.ErrorCode, $"{partition.Name} can't be read", data.ErrorMessage)
            {
                Partition = partition.Name,
            });
        }

        if (Partitions.Active.All(each => each.NotBefore <= LastFetchAt))
            _backoff = new(_options);
        if (HasBacklog)
            state.NotifyReaders();
    }

    private void Apply(ShareAcknowledgeResponse response, List<RecordLock>[] sent, long? renewedAt)
    {
        Check(response.ErrorCode, response.ErrorMessage, response.ThrottleTimeMs, response.AcquisitionLockTimeoutMs);
        var results = response.Responses.SelectMany(topic => topic.Partitions, (topic, data) => (topic.TopicId, data))
            .ToLookup(each => (each.TopicId, each.data.PartitionIndex), each => each.data);
        long? renewedUntil = renewedAt + Deadlines.Ticks(_options, state.LockDuration);
        foreach (List<RecordLock> records in sent)
        {
            SessionPartition partition = records[0].Partition;
            var result = results[(partition.Topic, partition.Name.Partition)].FirstOrDefault();
            ErrorCode code = result?.ErrorCode ?? ErrorCode.UnknownServerError;
            ErrorCause? cause = ErrorCause.FromWire(result?.ErrorReason ?? ErrorCause.NoReason)
                ?? UntypedErrors.CauseOf(result?.ErrorMessage);
            partition.Apply(records, code, result?.ErrorMessage, renewedUntil, cause);
            if (result is { ErrorCode: not ErrorCode.None, CurrentLeader: var leader })
                metadata.Hint(partition.Name, leader.LeaderId, leader.LeaderEpoch, null);
            CheckLeader(partition, code);
        }
    }

    private void Check(ErrorCode code, string? message, int throttleMs, int lockMs)
    {
        if (code != ErrorCode.None)
            throw new RequestException(code, $"share group '{state.GroupId}' can't read from {address}", message);
        if (lockMs > 0)
            state.LockDuration = TimeSpan.FromMilliseconds(lockMs);
        if (throttleMs > 0)
        {
            NotBefore = Deadlines.After(_options, TimeSpan.FromMilliseconds(throttleMs));
            ClientMetrics.Throttled(address, throttleMs);
        }
    }

    private void CheckLeader(SessionPartition partition, ErrorCode code)
    {
        state.NeedsMetadata |= Retriable.AsksForMetadata(code);
        if (code is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)
            partition.Suspend();
        else if (code == ErrorCode.UnknownTopicId)
            partition.LoseLocks();
    }

    private void Report(Exception error)
    {
        if (error is RequestException refusal ? FetchFailures.IsRetried(refusal.Code) : Retriable.Is(error))
            state.Warn("fetch", $"{error.Message}; retrying");
        else
            state.Fail(error);
    }

    /// <summary>A request. Its result is the action that applies the response.</summary>
    private sealed record Call(Func<Task<Action>> Start)
    {
        public SessionPartition[] Partitions { get; set; } = [];

        /// <summary>The records that it acknowledges or renews.</summary>
        public List<RecordLock>[] Sent { get; set; } = [];

        public bool IsRenewal { get; set; }

        public Task<Action>? Result { get; set; }
    }
}
