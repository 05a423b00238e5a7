using Broker.Amqp.Messages;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Amqp.Tests.Support;

/// <summary>Topics of one partition and their share groups. It has the queue "jobs" and the topic "news".</summary>
internal sealed class MemoryRouter(TimeProvider time) : IRouter
{
    private readonly Signal _changed = new();
    private readonly Dictionary<string, (string Topic, int Start, Dictionary<long, Job> Jobs)> _groups =
        new() { ["jobs"] = ("jobs", 0, []) };

    private bool _holdsWrites;
    private int _opened;

    public Dictionary<string, List<IncomingRecord>> Logs { get; } = new() { ["jobs"] = [], ["news"] = [] };

    public IEnumerable<string> Groups => _groups.Keys;

    public List<(long Offset, Settlement Settlement)> Settled { get; } = [];

    public int Sessions { get; private set; }

    public int Commits { get; private set; }

    public RouteError? WriteError { get; set; }

    public Task SettlementCommit { get; set; } = Task.CompletedTask;

    public RouteError? CommitError { get; set; }

    public TimeSpan Pause { get; set; }

    public void Add(string topic, params byte[][] messages) =>
        Append(topic, messages.Select(message => new MessageRecord(message, 0).Record));

    public void HoldWrites() => _holdsWrites = true;

    public void ResumeWrites()
    {
        _holdsWrites = false;
        _changed.Set();
    }

    /// <summary>As a new leader does.</summary>
    public void LoseLocks() => Unlock(_ => true, failures: 0);

    public ICallerSession Open(in CallContext caller, IHeldRecords? held) =>
        new Caller(this, new Guid(++_opened, 0, 0, new byte[8]), time);

    private void Append(string topic, IEnumerable<OutgoingRecord> records)
    {
        foreach (OutgoingRecord record in records)
            Logs[topic].Add(Sample.Stored(record, Logs[topic].Count, time.GetUtcNow().ToUnixTimeMilliseconds()));
        _changed.Set();
    }

    private void Unlock(Func<Job, bool> which, int failures)
    {
        foreach (Job job in _groups.Values.SelectMany(group => group.Jobs.Values).Where(job => job.Holder is not null))
        {
            if (which(job))
                (job.Holder, job.Failures) = (null, job.Failures + failures);
        }

        _changed.Set();
    }

    private Job JobOf(string group, long offset) =>
        _groups[group].Jobs.TryGetValue(offset, out Job? job) ? job : _groups[group].Jobs[offset] = new Job();

    private RouteError? Check(string group, Receipt receipt) =>
        _groups.ContainsKey(group) && JobOf(group, receipt.Offset).Holder == receipt.Holder
            ? null
            : new(ErrorCode.InvalidRecordState, "The lock has ended.");

    private RouteError? Settle(string group, Receipt receipt, Settlement settlement)
    {
        if (Check(group, receipt) is { } error)
            return error;
        Job job = JobOf(group, receipt.Offset);
        (job.Holder, job.IsFinished) = (null, settlement is Settlement.Accept or Settlement.Reject);
        job.Failures += settlement == Settlement.Release ? 1 : 0;
        Settled.Add((receipt.Offset, settlement));
        _changed.Set();
        return null;
    }

    private sealed class Job
    {
        public Guid? Holder { get; set; }

        public int Failures { get; set; }

        public bool IsFinished { get; set; }
    }

    private sealed class Caller : ICallerSession
    {
        private readonly MemoryRouter _router;
        private readonly Guid _id;
        private readonly TimeProvider _time;
        private string? _temporary;

        public Caller(MemoryRouter router, Guid id, TimeProvider time)
        {
            (_router, _id, _time) = (router, id, time);
            router.Sessions++;
        }

        public ValueTask<Routed<Destination>> ResolveAsync(string name, AclOperation operation, bool autoCreate) => new(
            name == "secret" ? new RouteError(ErrorCode.TopicAuthorizationFailed, "Denied.")
            : _router.Logs.ContainsKey(name) ? Find(name)
            : new RouteError(ErrorCode.UnknownTopicOrPartition, "Unknown."));

        public ValueTask<Routed<Destination>> ResolveQueueAsync(string name, AclOperation operation) =>
            ResolveAsync(name, operation, autoCreate: false);

        public RouteError? AuthorizeGroup(string group) => null;

        public Task<RouteError?> WhenRevokedAsync(AclOperation operation, string topic, string? group) =>
            Task.FromResult<RouteError?>(null);

        public void Identify(ConsumerTraits traits, string? name, int priority)
        {
        }

        public Task DetachAsync(Destination topic, string group) => Task.CompletedTask;

        public Task<RouteError?> AttachAsync(Destination topic, string group) => Task.FromResult<RouteError?>(null);

        public TimeSpan Charge(string quota, long bytes) => _router.Pause;

        public async Task<ProduceResult[]> ProduceAsync(Destination topic, IReadOnlyList<OutgoingRecord> records)
        {
            if (_router.WriteError is null)
                _router.Append(topic.Name, records);
            while (_router._holdsWrites)
                await _router._changed.WaitAsync();
            return [.. records.Select(_ => new ProduceResult(0, 0, _router.WriteError))];
        }

        public Task<Routed<ReadPosition[]>> FindOffsetsAsync(
            Destination topic, long timestamp, bool readCommitted, int? partition) =>
            Task.FromResult(new Routed<ReadPosition[]>([new(0, _router.Logs[topic.Name].Count)], null));

        public Task<FetchResult> ReadAsync(
            Destination topic, ReadPosition[] positions, FetchOptions options, CancellationToken stop) =>
            PollAsync(() => Read(topic, positions, options, _ => true), options, stop);

        public Task<FetchResult> BrowseAsync(
            Destination topic, string group, ReadPosition[] positions, FetchOptions options) =>
            Task.FromResult(Read(topic, positions, options, record => !_router.JobOf(group, record.Offset).IsFinished));

        public Task<FetchResult> ReceiveAsync(
            Destination topic, string group, FetchOptions options, CancellationToken stop) => PollAsync(
            () => new([.. _router.Logs[topic.Name].Skip(_router._groups[group].Start)
                .Where(record => _router.JobOf(group, record.Offset) is { Holder: null, IsFinished: false })
                .Take(options.MaxRecords).Select(record => Lock(group, record))]),
            options,
            stop);

        public async Task<RouteError?[]> AcknowledgeAsync(
            string group, IReadOnlyList<Receipt> receipts, Settlement settlement)
        {
            RouteError?[] errors = [.. receipts.Select(each => _router.Settle(group, each, settlement))];
            await _router.SettlementCommit;
            return errors;
        }

        public Task<RouteError?> SubscribeAsync(Destination topic, string group, SubscriptionFilter? filter)
        {
            _router._groups.TryAdd(group, (topic.Name, _router.Logs[topic.Name].Count, []));
            return Task.FromResult<RouteError?>(null);
        }

        public Task<Routed<string[]>> FindSubscriptionAsync(string group) => Task.FromResult(
            _router._groups.TryGetValue(group, out var found)
                ? new Routed<string[]>([found.Topic], null)
                : new RouteError(ErrorCode.GroupIdNotFound, "Unknown."));

        public Task<RouteError?> UnsubscribeAsync(string group)
        {
            _router._groups.Remove(group);
            return Task.FromResult<RouteError?>(null);
        }

        public Task<Routed<Destination>> CreateTemporaryQueueAsync()
        {
            _temporary = TemporaryNames.Prefix + _id;
            (_router.Logs[_temporary], _router._groups[_temporary]) = ([], (_temporary, 0, []));
            return Task.FromResult(Find(_temporary));
        }

        public Task<Routed<Destination>> CreateTemporaryTopicAsync()
        {
            _router.Logs[_temporary = TemporaryNames.Prefix + _id] = [];
            return Task.FromResult(Find(_temporary));
        }

        public Task<Routed<ICallerTransaction>> BeginTransactionAsync(TimeSpan timeout) =>
            Task.FromResult(new Routed<ICallerTransaction>(new Work(_router), null));

        public void Dispose()
        {
            _router.Sessions--;
            _router.Logs.Remove(_temporary ?? "");
            _router.Unlock(job => job.Holder == _id, failures: 1);
        }

        private Routed<Destination> Find(string name) => new(new Destination(name, default, 1, KindOf(name)), null);

        private QueueKind KindOf(string name) => _router._groups.ContainsKey(name)
            ? name.StartsWith(TemporaryNames.Prefix, StringComparison.Ordinal)
                ? QueueKind.Temporary
                : QueueKind.Native
            : name.EndsWith(".dlq", StringComparison.Ordinal) ? QueueKind.DeadLetters : QueueKind.ShareGroup;

        private IncomingRecord Lock(string group, IncomingRecord record)
        {
            Job job = _router.JobOf(group, record.Offset);
            job.Holder = _id;
            return record with { DeliveryCount = job.Failures + 1, Receipt = new(default, 0, record.Offset, _id) };
        }

        private FetchResult Read(
            Destination topic, ReadPosition[] positions, FetchOptions options, Func<IncomingRecord, bool> isShown)
        {
            List<IncomingRecord> log = _router.Logs[topic.Name];
            IncomingRecord[] page = [.. log.Skip((int)positions[0].Offset).Take(options.MaxRecords)];
            positions[0].Offset += page.Length;
            return new([.. page.Where(isShown)]) { Partitions = 1, IsCaughtUp = positions[0].Offset == log.Count };
        }

        private async Task<FetchResult> PollAsync(Func<FetchResult> read, FetchOptions options, CancellationToken stop)
        {
            using var timeout = new CancellationTokenSource(options.Wait, _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
            using CancellationTokenRegistration registration = either.Token.Register(_router._changed.Set);
            FetchResult result;
            while ((result = read()).Records.Count == 0 && !either.IsCancellationRequested)
                await _router._changed.WaitAsync();
            return result;
        }
    }

    private sealed class Work(MemoryRouter router) : ICallerTransaction
    {
        private readonly List<Action> _writes = [];
        private readonly List<(string Group, Receipt Receipt, Settlement Outcome)> _outcomes = [];

        public Task<ProduceResult[]> ProduceAsync(Destination topic, IReadOnlyList<OutgoingRecord> records)
        {
            _writes.Add(() => router.Append(topic.Name, records));
            return Task.FromResult(records.Select(_ => new ProduceResult(0, 0, router.WriteError)).ToArray());
        }

        public Task<RouteError?> SettleAsync(string group, IReadOnlyList<Receipt> receipts, Settlement outcome)
        {
            RouteError? error = receipts.Select(each => router.Check(group, each)).FirstOrDefault(e => e is not null);
            _outcomes.AddRange(error is null ? receipts.Select(each => (group, each, outcome)) : []);
            return Task.FromResult(error);
        }

        public Task<RouteError?> EndAsync(bool commit)
        {
            commit &= router.CommitError is null;
            router.Commits += commit ? 1 : 0;
            if (commit)
                _writes.ForEach(write => write());
            foreach ((string group, Receipt receipt, Settlement outcome) in _outcomes)
                router.Settle(group, receipt, commit ? outcome : Settlement.Release);
            return Task.FromResult(router.CommitError);
        }
    }
}
