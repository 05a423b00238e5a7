using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Reading;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;

namespace Broker.Server.Routing;

/// <inheritdoc cref="ICallerSession"/>
/// <param name="seed">Selects the partition of records without a key.</param>
internal sealed class CallerSession(Router router, CallerAccess access, IHeldRecords? held, uint seed) : ICallerSession
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);
    private static readonly RouteError Closed = new(ErrorCode.InvalidRequest, "The session is closed.");

    private readonly RoutedMember _member = new(
        held is null ? router.Ids.NewGuid() : SessionHolders.Create(router.Process, router.Ids.NewGuid()),
        held, router.Leaders, access);

    private readonly CancellationTokenSource _closing = new();

    /// <summary>The calls that must finish before the session's locks, transactions and queues are released.</summary>
    private readonly ActiveCalls _calls = new();

    private readonly Lock _gate = new();
    private readonly List<CallerTransaction> _transactions = [];
    private readonly List<string> _temporaryQueues = [];
    private RecordWriter? _writer;
    private (Destination Topic, string Group)? _attached;
    private int _isDisposed;

    private LeaderCalls Leaders => router.Leaders;

    private ClusterImage Image => Leaders.Cluster.Image;

    public async ValueTask<Routed<Destination>> ResolveAsync(
        string name, AclOperation operation, bool autoCreate = false)
    {
        // First, so that a denied caller cannot learn which topics exist.
        if (access.Authorize(operation, Resource.Topic(name)) is { } denial)
            return denial;
        if (Image.FindTopic(name) is null)
        {
            if (TopicNames.Check(name) is { } invalid)
                return new RouteError(ErrorCode.InvalidTopicException, invalid.Message);
            if (autoCreate && await router.Metadata.DescribeAsync(access.Caller, [name], autoCreate: true)
                is [{ Error: ErrorCode.TopicAuthorizationFailed or ErrorCode.PolicyViolation } denied])
            {
                return new RouteError(denied.Error, denied.Error == ErrorCode.PolicyViolation
                    ? denied.Message!
                    : $"{access.Caller.Principal} lacks Create on Topic:{name}.");
            }

            if (Image.FindTopic(name) is null)
                await Leaders.Cluster.BarrierAsync(CatchUpTimeout, CancellationToken.None);
        }

        if (Image.FindTopic(name) is not { } topic)
        {
            return Leaders.Cluster.IsInMinority
                ? RouteError.CutOff
                : new RouteError(ErrorCode.UnknownTopicOrPartition, $"Topic '{name}' does not exist.");
        }

        return operation == AclOperation.Write && DelayQueues.RefuseWrites(Image, topic) is { } delays
            ? new RouteError(ErrorCode.InvalidTopicException, delays)
            : new Routed<Destination>(Destination.Of(Image, topic), null);
    }

    public async ValueTask<Routed<Destination>> ResolveQueueAsync(string name, AclOperation operation)
    {
        Routed<Destination> found = await ResolveAsync(name, operation);
        return found.Error?.Code == ErrorCode.UnknownTopicOrPartition && router.ImplicitQueues.MayCreate(name)
            ? await router.ImplicitQueues.CreateAsync(access, name) ?? await ResolveAsync(name, operation)
            : found;
    }

    public RouteError? AuthorizeGroup(string group) => access.AuthorizeGroup(AclOperation.Read, group);

    public Task<RouteError?> WhenRevokedAsync(AclOperation operation, string topic, string? group = null) =>
        access.WhenRevokedAsync(operation, topic, group, _closing.Token);

    public TimeSpan Charge(string quota, long bytes) =>
        router.Quotas.IsActive ? router.Quotas.Charge(access.Caller, quota, bytes) : TimeSpan.Zero;

    public async Task<ProduceResult[]> ProduceAsync(Destination topic, IReadOnlyList<OutgoingRecord> records)
    {
        if (topic.Owner is not null)
        {
            return access.Authorize(AclOperation.Write, Resource.Topic(topic.Name)) is { } denial
                ? WriteRequest.Failed(records.Count, denial)
                : await AppendAsync(topic, records);
        }

        RecordWriter writer;
        lock (_gate)
            writer = _writer ??= new RecordWriter(Leaders, access, router.Producers, router.Options, seed);
        if (!router.Writes.TryEnter())
            return WriteRequest.Failed(records.Count, RouteError.Stopping);
        try
        {
            return await writer.WriteAsync(topic, records);
        }
        finally
        {
            router.Writes.Leave();
        }
    }

    public async Task<Routed<ReadPosition[]>> FindOffsetsAsync(
        Destination topic, long timestamp, bool readCommitted = true, int? partition = null)
    {
        (TopicImage? found, RouteError? error) = access.Find(topic, AclOperation.Describe);
        if (found is null)
            return error!;
        if ((uint)(partition ?? 0) >= found.Partitions.Count)
            return new RouteError(ErrorCode.UnknownTopicOrPartition, $"'{topic.Name}' has no partition {partition}.");

        ReadPosition[] wanted = partition is { } only
            ? [new(only, timestamp)]
            : [.. Enumerable.Range(0, found.Partitions.Count).Select(index => new ReadPosition(index, timestamp))];
        var call = new ListOffsetsCall(access.Authorized, topic.Id, wanted, readCommitted);
        OffsetResult[] parts = [.. (await Leaders.RetryAsync(call)).Cast<OffsetResult>()];
        return Array.Find(parts, static part => part.Error != ErrorCode.None) is not { } failed
                ? new Routed<ReadPosition[]>([.. parts.Select(part => new ReadPosition(part.Index, part.Offset))], null)
            : failed.IsRetriable && Image.FindTopic(topic.Id) is not null
                ? new RouteError(ErrorCode.LeaderNotAvailable, $"{topic.Name}-{failed.Index} has no reachable leader.")
            : failed.Failure!;
    }

    public Task<FetchResult> ReadAsync(
        Destination topic, ReadPosition[] positions, FetchOptions options, CancellationToken stop) =>
        PollAsync(new TopicPoll(Leaders, access, topic, null, positions, options, NewPage(options)), stop);

    public Task<FetchResult> BrowseAsync(
        Destination topic, string group, ReadPosition[] positions, FetchOptions options)
    {
        options = options with { Wait = TimeSpan.Zero };
        return PollAsync(new TopicPoll(Leaders, access, topic, group, positions, options, NewPage(options)), default);
    }

    public void Identify(ConsumerTraits traits, string? name = null, int priority = 0)
    {
        traits |= name is null ? ConsumerTraits.None : ConsumerTraits.Named;
        (_member.Traits, _member.Priority) = (traits, priority);
        if (name is not null)
            _member.Id = NamedHolders.Create(access.Caller.Principal.Name, name, _member.Id);
    }

    public async Task<RouteError?> AttachAsync(Destination topic, string group)
    {
        (Destination? found, RouteError? error) = access.Refresh(topic, AclOperation.Read);
        if ((error ?? AuthorizeGroup(group)) is { } denial)
            return _member.Traits.HasFlag(ConsumerTraits.Exclusive) ? denial : null;
        if (!_calls.TryEnter())
            return Closed;
        try
        {
            _attached = (found!, group);
            return await _member.AttachAsync(found!, group);
        }
        finally
        {
            _calls.Leave();
        }
    }

    public Task DetachAsync(Destination topic, string group)
    {
        // Needs no retry: a new leader or lane knows only a sole consumer, which detaches again when it ends.
        int partitions = Image.FindTopic(topic.Id)?.Partitions.Count ?? topic.Partitions;
        DetachCall call = _member.Detach(topic with { Partitions = partitions }, group);
        return Waiting.AllAsync(Leaders.Split(call).Select(each => Leaders.CallAsync(each.Leader, each.Call)));
    }

    public Task<FetchResult> ReceiveAsync(
        Destination topic, string group, FetchOptions options, CancellationToken stop)
    {
        if (QueueService.Parse(options.Selector, out Selector? selector) is { } invalid)
            return Task.FromResult(new FetchResult([], new(invalid.Code, invalid.Message!)));

        options = options with { Selector = selector?.Text };
        var poll = new QueuePoll(Leaders, access, topic, group, _member, router.Lines, options, NewPage(options))
        {
            HasStandbys = () => MayBeSole(topic, group),
        };
        return PollAsync(poll, stop);
    }

    public async Task<RouteError?[]> AcknowledgeAsync(
        string group, IReadOnlyList<Receipt> receipts, Settlement settlement)
    {
        if (!_calls.TryEnter())
            return [.. receipts.Select(_ => Closed)];
        try
        {
            var acknowledger = new Acknowledger(Leaders, access, _member.HasSessionLocks);
            RouteError?[] errors = await acknowledger.SendAsync(group, receipts, settlement);

            // The caller has given up these records, and their locks would never expire.
            if (Array.Exists(errors, static error => error is not (null or { Code: ErrorCode.InvalidRecordState }
                or { Code: ErrorCode.InvalidRequest })))
            {
                _member.ReleaseAll();
            }

            return errors;
        }
        finally
        {
            _calls.Leave();
        }
    }

    public async Task<RouteError?> SubscribeAsync(Destination topic, string group, SubscriptionFilter? filter = null)
    {
        (TopicImage? found, RouteError? error) = access.Find(topic, AclOperation.Read);
        return error ?? AuthorizeGroup(group)
            ?? await router.Subscriptions.CreateAsync(access.Authorized, found!, group, filter, router.Ids.NewGuid());
    }

    public async Task<Routed<string[]>> FindSubscriptionAsync(string group)
    {
        if (access.AuthorizeGroup(AclOperation.Describe, group) is { } error)
            return error;
        (string[]? topics, RouteError? failure) = await router.Subscriptions.FindAsync(access.Authorized, group);
        return new(topics?.Where(topic => router.Authorizer.CanSeeTopic(access.Caller, topic)).ToArray(), failure);
    }

    public async Task<RouteError?> UnsubscribeAsync(string group) =>
        access.AuthorizeGroup(AclOperation.Delete, group)
        ?? await router.Subscriptions.DeleteAsync(access.Authorized, group);

    public Task<Routed<Destination>> CreateTemporaryQueueAsync() => CreateTemporaryAsync(isQueue: true);

    public Task<Routed<Destination>> CreateTemporaryTopicAsync() => CreateTemporaryAsync(isQueue: false);

    private async Task<Routed<Destination>> CreateTemporaryAsync(bool isQueue)
    {
        if (!_calls.TryEnter())
            return Closed;
        try
        {
            Routed<Destination> created = await router.TemporaryQueues.CreateAsync(access, isQueue);
            lock (_gate)
            {
                if (created.Value is { } queue)
                    _temporaryQueues.Add(queue.Name);
            }

            return created;
        }
        finally
        {
            _calls.Leave();
        }
    }

    public async Task<Routed<ICallerTransaction>> BeginTransactionAsync(TimeSpan timeout)
    {
        if (!_calls.TryEnter())
            return Closed;
        try
        {
            (TransactionalIds.Lease? lease, RouteError? error) =
                await router.TransactionalIds.RentAsync(access.Authorized, timeout);
            if (lease is null)
                return error!;

            var transaction =
                new CallerTransaction(router.TransactionalIds, lease, Leaders, access, router.Options, seed);
            lock (_gate)
            {
                _transactions.RemoveAll(static each => each.IsEnding);
                _transactions.Add(transaction);
            }

            return new(transaction, null);
        }
        finally
        {
            _calls.Leave();
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
            _ = CloseAsync();
    }

    private bool MayBeSole(Destination topic, string group) => _member.Traits.HasFlag(ConsumerTraits.Exclusive)
        || (topic.Owner is null ? Image.GroupOf(group) : Image.FindQueue(topic.Id))
            is { Rules.HasSingleActiveConsumer: true };

    /// <summary>A transient queue cannot recognize a repeated batch, so a lost response can duplicate one.</summary>
    private async Task<ProduceResult[]> AppendAsync(Destination queue, IReadOnlyList<OutgoingRecord> records)
    {
        ProduceBatch batch = TransientWire.Encode(records, isForPeer: queue.Owner != Leaders.Cluster.Self);
        TransientAppendCall call = new(access.Authorized, queue.Id, [default], batch) { Owner = queue.Owner };
        var result = (QueueResult)(await Leaders.RetryAsync(call))[0];
        batch.Buffer.Release();
        if (result.Failure is { } error)
            return WriteRequest.Failed(records.Count, error);
        var results = new ProduceResult[records.Count];
        foreach (AcquiredRange refused in result.Ranges)
            results[refused.First] = new(0, -1, RouteError.TooLong);
        return results;
    }

    private RecordDecoder NewPage(FetchOptions options) =>
        new(options, router.Options.Own.Resources, router.Decompression);

    private async Task<FetchResult> PollAsync<TCall, TResult>(LeaderPoll<TCall, TResult> poll, CancellationToken stop)
        where TCall : PollCall
        where TResult : PollResult
    {
        if (!_calls.TryEnter())
            return new FetchResult([], Closed);
        try
        {
            using var any = CancellationTokenSource.CreateLinkedTokenSource(stop, _closing.Token, Leaders.Stopping);
            return await poll.RunAsync(access.Caller.Timeout, any.Token);
        }
        catch (OperationCanceledException)
        {
            // The decompression loop has ended.
            return new FetchResult([], RouteError.Stopping);
        }
        finally
        {
            _calls.Leave();
        }
    }

    private async Task CloseAsync()
    {
        Task idle = _calls.CloseAsync();
        _closing.Cancel();
        await idle;
        _member.Close();

        // If the leader has just failed, the next one would wait for this consumer.
        if (_attached is ({ Owner: null } topic, var group) && MayBeSole(topic, group))
            _ = Leaders.RetryAsync(_member.Detach(topic, group));
        _transactions.ForEach(static transaction => _ = transaction.EndAsync(commit: false));
        foreach (string queue in _temporaryQueues)
            await router.TemporaryQueues.DeleteAsync(access.Authorized, queue);
    }
}
