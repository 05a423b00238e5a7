using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>Two producers that share one transactional id, each with either version of the protocol.</summary>
internal sealed class Transactions(Session session, Topics topics, Writes writes, Offsets offsets)
{
    private const int TimeoutMs = 120_000;

    private readonly Instance[] _instances = [new(), new()];
    private int _latest;

    private Dice Dice => session.Dice;

    private Coordinator Id => new(session.Prefix + "t", 1);

    public Task InitAsync() =>
        InitAsync(_instances[_latest = Dice.Between(0, 1)], Dice.Mostly(TimeoutMs, 0, int.MaxValue));

    public async Task WriteAsync()
    {
        if (await AnyAsync() is not { } instance)
            return;

        // The same choices select the same partition for both requests.
        int seed = Dice.Between(0, int.MaxValue - 1);
        if (!instance.IsVersion2 && Dice.Chance(85))
        {
            session.Dice = new(seed);
            await AddAsync(instance, topics.Some());
        }

        short version =
            instance.IsVersion2 ? session.Version(ApiKey.Produce, 12) : session.Version(ApiKey.Produce, max: 11);
        session.Dice = new(seed);
        await writes.ProduceAsync(instance.Producer, version, Id.Key);
    }

    /// <summary>The batched form, which Kafka's brokers send to each other.</summary>
    public async Task VerifyAsync()
    {
        if (await AnyAsync() is not { } instance)
            return;
        AddPartitionsToTxnRequest request = new();
        var entry = request.Transactions.Add();
        (entry.TransactionalId, entry.ProducerId, entry.ProducerEpoch) = (Id.Key, instance.Id, instance.Epoch);
        entry.VerifyOnly = Dice.Chance(70);
        entry.Topics.Add(new() { Name = topics.Any(), Partitions = { 0 } });
        await session.SendAsync(request, Id, session.Version(ApiKey.AddPartitionsToTxn, 4));
    }

    public async Task CommitOffsetsAsync()
    {
        if (await AnyAsync() is not { } instance)
            return;
        if (!instance.IsVersion2 && Dice.Chance(85))
        {
            AddOffsetsToTxnRequest add = new()
            {
                TransactionalId = Id.Key,
                ProducerId = instance.Id,
                ProducerEpoch = instance.Epoch,
                GroupId = offsets.Group.Key,
            };
            await session.SendAsync(add, Id);
        }

        short version = instance.IsVersion2
            ? session.Version(ApiKey.TxnOffsetCommit, 5)
            : session.Version(ApiKey.TxnOffsetCommit, max: 4);
        await offsets.CommitInTransactionAsync(Id.Key, instance.Id, instance.Epoch, version);
    }

    public async Task EndAsync()
    {
        if (await AnyAsync() is { } instance)
            await EndAsync(instance);
    }

    /// <summary>Lets the coordinator abort a transaction, and then ends it.</summary>
    public async Task TimeOutAsync()
    {
        Instance instance = _instances[_latest];
        instance.Producer.Begin(ProducerId.None, 0);
        if (!await InitAsync(instance, timeoutMs: 1)
            || !await AddAsync(instance, [(session.Prefix + "b", default, [0])]))
        {
            return;
        }

        await Session.UntilAsync(async () => await StateAsync() == "CompleteAbort", "the transaction has timed out");
        await EndAsync(instance, hasTimedOut: true);
        while (!await InitAsync(instance, TimeoutMs) && instance.Id != ProducerId.None)
            instance.Producer.Begin(ProducerId.None, 0);
    }

    public Task DescribeAsync() =>
        session.SendAsync(new DescribeTransactionsRequest { TransactionalIds = { Id.Key } }, Id);

    public Task ListAsync()
    {
        ListTransactionsRequest request = new()
        {
            DurationFilter = Dice.Mostly(-1, 3_600_000L),
            TransactionalIdPattern = Dice.Mostly(null, session.Prefix + ".*", session.Prefix, "("),
        };
        request.StateFilters.AddRange(Dice.Chance(50) ? [] : Dice.Some("Ongoing", "Empty", "CompleteCommit", "Late"));
        if (Dice.Chance(20))
            request.ProducerIdFilters.Add(_instances[0].Id);
        return session.SendAsync(request, Id);
    }

    private async Task<Instance?> AnyAsync()
    {
        Instance instance = _instances[Dice.Mostly(_latest, 1 - _latest)];
        return instance.Id != ProducerId.None || await InitAsync(instance, TimeoutMs) ? instance : null;
    }

    private async Task<bool> InitAsync(Instance instance, int timeoutMs)
    {
        InitProducerIdRequest request = new() { TransactionalId = Id.Key, TransactionTimeoutMs = timeoutMs };
        if (instance.Id != ProducerId.None && Dice.Chance(50))
            (request.ProducerId, request.ProducerEpoch) = (instance.Id, instance.Epoch);
        InitProducerIdResponse response = await session.SendAsync(request, Id);
        await SettleAsync();
        if (response.ErrorCode != ErrorCode.None)
        {
            session.Note("StateAfterInit", request, await StateAsync());
            return false;
        }

        instance.Producer.Begin(response.ProducerId, response.ProducerEpoch);
        (instance.IsVersion2, _latest) = (Dice.Chance(50), Array.IndexOf(_instances, instance));
        return true;
    }

    private async Task<bool> AddAsync(Instance instance, (string Name, TopicId Id, int[] Partitions)[] wanted)
    {
        AddPartitionsToTxnRequest request =
            new() { TransactionalId = Id.Key, ProducerId = instance.Id, ProducerEpoch = instance.Epoch };
        foreach ((string name, _, int[] partitions) in wanted)
        {
            var topic = request.Topics.Add();
            topic.Name = name;
            topic.Partitions.AddRange(partitions);
        }

        var response = await session.SendAsync(request, Id, session.Version(ApiKey.AddPartitionsToTxn, max: 3));
        return response.Results.All(topic => topic.Results.All(each => each.PartitionErrorCode == ErrorCode.None));
    }

    private async Task EndAsync(Instance instance, bool hasTimedOut = false)
    {
        EndTxnRequest request = new()
        {
            TransactionalId = Id.Key,
            ProducerId = instance.Id,
            ProducerEpoch = instance.Epoch,
            Committed = Dice.Chance(65),
        };
        short version =
            instance.IsVersion2 ? session.Version(ApiKey.EndTxn, 5) : session.Version(ApiKey.EndTxn, max: 4);
        EndTxnResponse response = await SendAsync();

        // As after a lost response.
        if (Dice.Chance(20))
            await SendAsync();

        instance.Producer.EndTransaction();
        if (instance.IsVersion2 && response.ErrorCode == ErrorCode.None)
            instance.Producer.Begin(response.ProducerId, response.ProducerEpoch);

        async Task<EndTxnResponse> SendAsync()
        {
            EndTxnResponse result = await session.SendAsync(request, Id, version);
            session.Mark(instance != _instances[_latest], "fenced");
            session.Mark(hasTimedOut, "timed out");
            await SettleAsync();
            return result;
        }
    }

    /// <summary>Waits until the markers are written.</summary>
    private Task SettleAsync() => Session.UntilAsync(
        async () => !(await StateAsync()).StartsWith("Prepare", StringComparison.Ordinal), "the transaction has ended");

    private async Task<string> StateAsync() =>
        (await session.QueryAsync(new DescribeTransactionsRequest { TransactionalIds = { Id.Key } }, Id))
            .TransactionStates[0].TransactionState;

    private sealed class Instance
    {
        public Producer Producer { get; } = new();

        public bool IsVersion2 { get; set; }

        public ProducerId Id => Producer.Id;

        public short Epoch => Producer.Epoch;
    }
}
