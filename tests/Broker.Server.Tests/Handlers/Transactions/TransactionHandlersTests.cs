using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Raft;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Producers;
using Broker.Server.Transactions;
using Xunit;
using static Broker.Server.Tests.Handlers.Transactions.TransactionHandlerBench;

namespace Broker.Server.Tests.Handlers.Transactions;

/// <summary>What producers are told that ask for what can't be: Kafka's error, and nothing is written.</summary>
public sealed class TransactionHandlersTests : IDisposable
{
    private readonly TransactionHandlerBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("", 1000, -1, -1, ErrorCode.InvalidRequest)]
    [InlineData(Id, 1000, 5, -1, ErrorCode.InvalidRequest)]
    [InlineData(Id, 0, -1, -1, ErrorCode.InvalidTransactionTimeout)]
    [InlineData(Id, 900_001, -1, -1, ErrorCode.InvalidTransactionTimeout)]
    public async Task A_producer_that_asks_wrongly_gets_no_id(
        string id, int timeout, long producer, short epoch, ErrorCode expected)
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = id,
            TransactionTimeoutMs = timeout,
            ProducerId = new ProducerId(producer),
            ProducerEpoch = epoch,
        };
        await _bench.RefusesAsync(expected, async () => (await _bench.AskAsync(request, 4)).ErrorCode);
    }

    [Theory]
    [InlineData(3, ErrorCode.InvalidProducerEpoch)]
    [InlineData(4, ErrorCode.ProducerFenced)]
    public async Task A_producer_that_another_one_has_followed_gets_no_epoch(short version, ErrorCode expected)
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        await _bench.InitAsync();
        var request = new InitProducerIdRequest
        {
            TransactionalId = Id,
            TransactionTimeoutMs = 1000,
            ProducerId = producer,
            ProducerEpoch = epoch,
        };
        await _bench.RefusesAsync(expected, async () => (await _bench.AskAsync(request, version)).ErrorCode);
    }

    [Theory]
    [InlineData(1, ErrorCode.InvalidProducerEpoch)]
    [InlineData(2, ErrorCode.ProducerFenced)]
    public async Task Whoever_does_not_hold_the_id_changes_nothing(short version, ErrorCode fenced)
    {
        (ProducerId old, short epoch) = await _bench.InitAsync();
        (ProducerId producer, short next) = await _bench.InitAsync();
        await _bench.AddAsync(producer, next);
        (ProducerId, short, ErrorCode)[] others =
        [
            (old, epoch, fenced),
            (producer, (short)(next + 1), fenced),
            (new ProducerId(999), next, ErrorCode.InvalidProducerIdMapping),
        ];
        foreach ((ProducerId who, short with, ErrorCode expected) in others)
        {
            await _bench.RefusesAsync(expected, () => _bench.AddAsync(who, with, partition: 1, version: version));
            await _bench.RefusesAsync(expected, () => _bench.AddOffsetsAsync(who, with, version: version));
            await _bench.RefusesAsync(
                expected, async () => (await _bench.EndAsync(who, with, commit: true, version)).ErrorCode);
        }

        Assert.Equal(TransactionStatus.Ongoing, _bench.Status);
    }

    [Theory]
    [InlineData("accounts", 2, ErrorCode.UnknownTopicOrPartition)]
    [InlineData("nothing", 0, ErrorCode.UnknownTopicOrPartition)]
    [InlineData("__consumer_offsets", 0, ErrorCode.TopicAuthorizationFailed)]
    public async Task All_partitions_are_added_or_none(string topic, int partition, ErrorCode expected)
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        var request = new AddPartitionsToTxnRequest
        {
            TransactionalId = Id,
            ProducerId = producer,
            ProducerEpoch = epoch,
        };
        foreach ((string name, int index) in new[] { ("accounts", 0), (topic, partition) })
        {
            AddPartitionsToTxnRequest.AddPartitionsToTxnTopic wanted = request.Topics.Add();
            wanted.Name = name;
            wanted.Partitions.Add(index);
        }

        await _bench.RefusesAsync(expected, async () =>
        {
            AddPartitionsToTxnResponse response = await _bench.AskAsync(request, 3);
            Assert.Equal(ErrorCode.OperationNotAttempted, response.Results[0].Results[0].PartitionErrorCode);
            return response.Results[1].Results[0].PartitionErrorCode;
        });
        await _bench.RefusesAsync(ErrorCode.InvalidGroupId, () => _bench.AddOffsetsAsync(producer, epoch, group: ""));
    }

    [Fact]
    public async Task A_producer_that_keeps_its_epoch_retries_while_the_prior_markers_are_in_flight()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        await _bench.AddAsync(producer, epoch);
        await _bench.EndAsync(producer, epoch, commit: true);

        Assert.Equal(ErrorCode.ConcurrentTransactions, await _bench.AddAsync(producer, epoch));
        Assert.Equal(ErrorCode.ConcurrentTransactions, await _bench.AddOffsetsAsync(producer, epoch));
    }

    [Fact]
    public async Task Only_what_is_open_is_ended_and_only_as_it_was_decided()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        await EndsAsync(ErrorCode.InvalidTxnState, commit: true);
        await EndsAsync(ErrorCode.InvalidTxnState, commit: false);

        await _bench.AddAsync(producer, epoch);
        Assert.Equal(ErrorCode.None, (await _bench.EndAsync(producer, epoch, commit: true)).ErrorCode);
        await EndsAsync(ErrorCode.ConcurrentTransactions, commit: true);
        await EndsAsync(ErrorCode.InvalidTxnState, commit: false);

        await _bench.CompleteAsync();
        await EndsAsync(ErrorCode.None, commit: true);
        await EndsAsync(ErrorCode.InvalidTxnState, commit: false);

        Task EndsAsync(ErrorCode expected, bool commit) => _bench.RefusesAsync(
            expected, async () => (await _bench.EndAsync(producer, epoch, commit)).ErrorCode);
    }

    [Fact]
    public async Task From_version_5_on_a_producer_goes_on_with_another_epoch()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        await _bench.AddAsync(producer, epoch);
        EndTxnResponse ended = await _bench.EndAsync(producer, epoch, commit: true, version: 5);
        Assert.Equal(
            (ErrorCode.None, producer, epoch + 1), (ended.ErrorCode, ended.ProducerId, ended.ProducerEpoch));
        await _bench.CompleteAsync();

        // Its answer was lost.
        ended = await _bench.EndAsync(producer, epoch, commit: true, version: 5);
        Assert.Equal(
            (ErrorCode.None, producer, epoch + 1), (ended.ErrorCode, ended.ProducerId, ended.ProducerEpoch));
        await _bench.RefusesAsync(ErrorCode.ProducerFenced, () => _bench.AddAsync(producer, epoch));
        ended = await _bench.EndAsync(producer, epoch, commit: false, version: 5);
        Assert.Equal(
            (ErrorCode.InvalidTxnState, ProducerId.None, -1),
            (ended.ErrorCode, ended.ProducerId, ended.ProducerEpoch));
        Assert.Equal(ErrorCode.None, await _bench.AddAsync(producer, (short)(epoch + 1)));
    }

    [Theory]
    [InlineData(3, ErrorCode.InvalidTxnState)]
    [InlineData(4, ErrorCode.TransactionAbortable)]
    public async Task Offsets_are_of_a_transaction_that_holds_their_group(short version, ErrorCode expected)
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        await _bench.AddAsync(producer, epoch);
        await CommitsAsync(expected, producer, epoch);
        await _bench.AddOffsetsAsync(producer, epoch);

        await CommitsAsync(ErrorCode.InvalidProducerEpoch, producer, (short)(epoch + 1));
        await CommitsAsync(ErrorCode.InvalidProducerIdMapping, new ProducerId(999), epoch);
        await CommitsAsync(ErrorCode.IllegalGeneration, producer, epoch, generation: 4);
        await CommitsAsync(ErrorCode.OffsetMetadataTooLarge, producer, epoch, metadata: "longer than ten");
        await CommitsAsync(ErrorCode.UnknownTopicOrPartition, producer, epoch, partition: 2);
        Assert.Equal(ErrorCode.None, await CommitAsync(producer, epoch, version: version));

        Task CommitsAsync(
            ErrorCode error,
            ProducerId who,
            short with,
            int generation = -1,
            string metadata = "",
            int partition = 0) => _bench.RefusesAsync(
                error, () => CommitAsync(who, with, generation, metadata, partition, version));
    }

    [Fact]
    public async Task From_version_5_on_committing_offsets_begins_a_transaction()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        Assert.Equal(ErrorCode.None, await CommitAsync(producer, epoch, version: 5));
        Assert.Equal(TransactionStatus.Ongoing, _bench.Status);
    }

    [Fact]
    public async Task Who_does_not_coordinate_says_so_and_who_does_not_yet_too()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        _bench.Transactions.Lead(term: 6, ready: false);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, await AddAsync());
        _bench.Transactions.Become(_bench.Transactions.Status with { Role = RaftRole.Follower, Term = new Term(7) });
        Assert.Equal(ErrorCode.NotCoordinator, await AddAsync());
        ListTransactionsResponse list = await _bench.AskAsync(new ListTransactionsRequest(), 0);
        Assert.Equal((ErrorCode.None, 0), (list.ErrorCode, list.TransactionStates.Count));

        async Task<ErrorCode> AddAsync() => (await _bench.EndAsync(producer, epoch, commit: true)).ErrorCode;
    }

    [Fact]
    public async Task Transactions_are_described_and_listed()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        await _bench.AddAsync(producer, epoch, partition: 1);
        var describe = new DescribeTransactionsRequest();
        foreach (string id in (string[])[Id, "nobody", ""])
            describe.TransactionalIds.Add(id);
        DescribeTransactionsResponse described = await _bench.AskAsync(describe, 0);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.TransactionalIdNotFound, ErrorCode.InvalidRequest],
            described.TransactionStates.Select(each => each.ErrorCode));
        DescribeTransactionsResponse.TransactionEntry known = described.TransactionStates[0];
        Assert.Equal(
            ("Ongoing", producer, epoch, 60_000),
            (known.TransactionState, known.ProducerId, known.ProducerEpoch, known.TransactionTimeoutMs));
        Assert.Equal([1], Assert.Single(known.Topics).Partitions);

        Assert.Equal(1, await ListAsync("Ongoing", producer.Value));
        Assert.Equal(0, await ListAsync("Empty", producer.Value));
        Assert.Equal(0, await ListAsync("Ongoing", 999));
        var unknown = new ListTransactionsRequest();
        unknown.StateFilters.Add("Lost");
        Assert.Equal(["Lost"], (await _bench.AskAsync(unknown, 0)).UnknownStateFilters);
    }

    [Fact]
    public async Task Offsets_of_an_earlier_topic_with_the_same_name_are_refused()
    {
        (ProducerId producer, short epoch) = await _bench.InitAsync();
        TopicId earlier = new(Guid.NewGuid()), current = _bench.Handlers.Cluster.Image.FindTopic("accounts")!.Id;

        await _bench.RefusesAsync(
            ErrorCode.UnknownTopicId, () => CommitAsync(producer, epoch, version: 5, topicId: earlier));
        Assert.Equal(ErrorCode.None, await CommitAsync(producer, epoch, version: 5, topicId: current));
    }

    [Fact]
    public async Task Producers_of_partitions_are_told_with_what_they_have_open()
    {
        using var bench = new HandlerBench();
        FakePartition partition = bench.Partitions.Host(bench.Cluster.AddTopic("accounts", 2), 0);
        var window = new ProducerWindow(epoch: 3, touchedAt: 5);
        window.Push(new StoredBatch(0, 4, new Offset(10), 1000, new LogIndex(9)), now: 70);
        window.Open(new Offset(10), now: 70);
        partition.Producers = new ProducersOutcome(PartitionFault.None, [new(new ProducerId(7), window)]);
        var request = new DescribeProducersRequest();
        DescribeProducersRequest.TopicRequest topic = request.Topics.Add();
        topic.Name = "accounts";
        foreach (int index in (int[])[0, 1, 2])
            topic.PartitionIndexes.Add(index);

        var answers = (await bench.AskAsync(request, 0)).Topics[0].Partitions;
        Assert.Equal(
            [ErrorCode.None, ErrorCode.NotLeaderOrFollower, ErrorCode.UnknownTopicOrPartition],
            answers.Select(each => each.ErrorCode));
        DescribeProducersResponse.ProducerState known = Assert.Single(answers[0].ActiveProducers);
        Assert.Equal((7, 3, 4), (known.ProducerId.Value, known.ProducerEpoch, known.LastSequence));
        Assert.Equal((70, -1, 10), (known.LastTimestamp, known.CoordinatorEpoch, known.CurrentTxnStartOffset));
    }

    private async Task<int> ListAsync(string state, long producer)
    {
        var request = new ListTransactionsRequest();
        request.StateFilters.Add(state);
        request.ProducerIdFilters.Add(new ProducerId(producer));
        return (await _bench.AskAsync(request, 0)).TransactionStates.Count;
    }

    private async Task<ErrorCode> CommitAsync(
        ProducerId producer,
        short epoch,
        int generation = -1,
        string metadata = "",
        int partition = 0,
        short version = 3,
        TopicId topicId = default)
    {
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = Id,
            GroupId = "tellers",
            ProducerId = producer,
            ProducerEpoch = epoch,
            GenerationId = generation,
        };
        TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic topic = request.Topics.Add();
        (topic.Name, topic.TopicId) = ("accounts", topicId);
        TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition wanted = topic.Partitions.Add();
        (wanted.PartitionIndex, wanted.CommittedOffset, wanted.CommittedMetadata) = (partition, 7, metadata);
        return (await _bench.AskAsync(request, version)).Topics[0].Partitions[0].ErrorCode;
    }
}
