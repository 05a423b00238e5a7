using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>What Kafka's producers and transaction tools rely on, against real brokers.</summary>
public sealed class ProducerWireTests(WireCluster cluster) : IClassFixture<WireCluster>
{
    private static readonly ProducerId Producer = new(77_000);

    [Fact]
    public async Task A_zero_timeout_does_not_fail_a_request()
    {
        using KafkaClient leader = await cluster.CreateAsync("zero");
        foreach (short acks in new short[] { 1, -1 })
        {
            ProduceRequest produce = WireCluster.Produce("zero", ProducerId.None, -1, -1);
            (produce.Acks, produce.TimeoutMs) = (acks, 0);
            Assert.Equal(ErrorCode.None, await SendAsync(leader, produce));
        }

        var trim = new DeleteRecordsRequest
        {
            Topics = { new() { Name = "zero", Partitions = { new() { Offset = 1 } } } },
        };
        Assert.Equal(1, (await leader.AskAsync(trim, 2)).Topics[0].Partitions[0].LowWatermark);
        var list = new ListPartitionReassignmentsRequest { TimeoutMs = 0 };
        Assert.Equal(ErrorCode.None, (await leader.AskAsync(list, 0)).ErrorCode);
        var grow = new CreatePartitionsRequest { TimeoutMs = 0, Topics = { new() { Name = "zero", Count = 2 } } };
        Assert.Equal(ErrorCode.None, (await leader.AskAsync(grow, 3)).Results[0].ErrorCode);
        var delete = new DeleteTopicsRequest { TimeoutMs = 0, TopicNames = { "missing" } };
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await leader.AskAsync(delete, 5)).Responses[0].ErrorCode);
    }

    [Fact]
    public async Task Produce_13_identifies_topics_by_id()
    {
        using KafkaClient leader = await cluster.CreateAsync("by-id");
        ProduceRequest request = WireCluster.Produce("", ProducerId.None, -1, -1);
        (TopicId known, TopicId unknown) = (cluster.Nodes.Topic("by-id")!.Id, TopicId.New(new Random(1)));
        request.TopicData[0].TopicId = known;
        Assert.Equal([(known, ErrorCode.None)], await ResultsAsync());
        request.TopicData.Add(new() { TopicId = unknown, PartitionData = { new() } });
        Assert.Equal([(known, ErrorCode.None), (unknown, ErrorCode.UnknownTopicId)], await ResultsAsync());

        async Task<IEnumerable<(TopicId, ErrorCode)>> ResultsAsync() => (await leader.AskAsync(request, 13))
            .Responses.Select(topic => (topic.TopicId, topic.PartitionResponses[0].ErrorCode));
    }

    [Fact]
    public async Task ListOffsets_serves_its_oldest_and_newest_versions()
    {
        using KafkaClient leader = await cluster.CreateAsync("listed");
        await SendAsync(leader, WireCluster.Produce("listed", Producer, 0, 0));
        Assert.Equal([0L], (await ListAsync(leader, "listed", -2, 0)).OldStyleOffsets);
        Assert.Equal([1L], (await ListAsync(leader, "listed", -1, 0)).OldStyleOffsets);
        Assert.Equal([1L], (await ListAsync(leader, "listed", long.MaxValue, 0)).OldStyleOffsets);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await ListAsync(leader, "listed", -6, 10)).ErrorCode);
        Assert.True(await ListAsync(leader, "listed", -6, 11) is { ErrorCode: ErrorCode.None, Offset: -1 });
    }

    [Theory]
    [InlineData("resumed", new[] { 40, 41, 40, 41 }, new long[] { -1, -1, 0, 1 })]
    [InlineData("overtaken", new[] { 41, 40, 41, 40, 41 }, new long[] { -1, -1, -1, 0, 1 })]
    [InlineData("fresh", new[] { 1, 2, 0, 1, 2 }, new long[] { -1, -1, 0, 1, 2 })]
    public async Task An_unknown_producer_continues_from_its_oldest_batch(string topic, int[] sequences, long[] offsets)
    {
        using KafkaClient leader = await cluster.CreateAsync(topic);
        foreach ((int sequence, long offset) in sequences.Zip(offsets))
        {
            ProduceResponse.PartitionProduceResponse result =
                TopicClient.AnswerIn(await leader.AskAsync(WireCluster.Produce(topic, Producer, 0, sequence), 7));
            ErrorCode expected = offset < 0 ? ErrorCode.NotLeaderOrFollower : ErrorCode.None;
            Assert.Equal((expected, offset), (result.ErrorCode, result.BaseOffset));
        }
    }

    [Fact]
    public async Task Every_replica_describes_its_producers()
    {
        using KafkaClient leader = await cluster.CreateAsync("described");
        await SendAsync(leader, WireCluster.Produce("described", Producer, 0, 0));
        var request = new DescribeProducersRequest
        {
            Topics = { new() { Name = "described", PartitionIndexes = { 0 } } },
        };
        foreach (NodeUnderTest node in cluster.Nodes.Nodes)
        {
            using KafkaClient client = await KafkaClient.ConnectAsync(node.Address);
            DescribeProducersResponse.PartitionResponse result = await WireCluster.UntilAsync(
                async () => (await client.AskAsync(request, 0)).Topics[0].Partitions[0],
                found => found.ErrorCode != ErrorCode.None || found.ActiveProducers.Count > 0);
            Assert.Equal(Producer, Assert.Single(result.ActiveProducers).ProducerId);
        }
    }

    [Theory]
    [InlineData("late-abort", true)]
    [InlineData("late-init", false)]
    public async Task A_producer_continues_after_its_transaction_timed_out(string id, bool aborts)
    {
        using KafkaClient leader = await cluster.CreateAsync(id);
        using KafkaClient coordinator = await cluster.CoordinatorAsync(ofTransactions: true);
        var init = new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 50 };
        ProducerId producer = (await coordinator.AskAsync(init, 5)).ProducerId;
        Assert.Equal(ErrorCode.None, await AddAsync(coordinator, id, producer, 0));
        DescribeTransactionsResponse described = await WireCluster.UntilAsync(
            () => coordinator.AskAsync(new DescribeTransactionsRequest { TransactionalIds = { id } }, 0),
            response => response.TransactionStates[0].TransactionState == "CompleteAbort");
        Assert.True(described.TransactionStates[0].TransactionStartTimeMs > 0);
        Assert.Equal(
            ErrorCode.InvalidProducerEpoch, await SendAsync(leader, WireCluster.Produce(id, producer, 0, 0, id)));
        var end = new EndTxnRequest { TransactionalId = id, ProducerId = producer, Committed = true };
        Assert.Equal(ErrorCode.ProducerFenced, (await coordinator.AskAsync(end, 5)).ErrorCode);

        (end.Committed, init.ProducerId, init.ProducerEpoch) = (false, producer, 0);
        short epoch = aborts
            ? (await coordinator.AskAsync(end, 5)).ProducerEpoch
            : (await coordinator.AskAsync(init, 4)).ProducerEpoch;

        Assert.Equal(1, epoch);
        Assert.Equal(ErrorCode.None, await AddAsync(coordinator, id, producer, epoch));
    }

    [Fact]
    public async Task An_operator_aborts_an_open_transaction()
    {
        const string Id = "hanging";
        using KafkaClient leader = await cluster.CreateAsync(Id);
        using KafkaClient coordinator = await cluster.CoordinatorAsync(ofTransactions: true);
        ProducerId producer = await InitAsync(coordinator, Id);
        Assert.Equal(ErrorCode.None, await SendAsync(leader, WireCluster.Produce(Id, producer, 0, 0, Id)));

        Assert.Equal(ErrorCode.InvalidRequest, await WriteAsync(0, 0, commit: true));
        Assert.Equal(ErrorCode.InvalidProducerEpoch, await WriteAsync(1, 0));
        Assert.Equal(ErrorCode.TransactionCoordinatorFenced, await WriteAsync(0, -2));
        Assert.Equal(0, (await ListAsync(leader, Id, -1, 11)).Offset);
        Assert.Equal(ErrorCode.None, await WriteAsync(0, int.MaxValue));
        Assert.Equal(2, (await ListAsync(leader, Id, -1, 11)).Offset);
        Assert.Equal(
            ErrorCode.TransactionAbortable, await SendAsync(leader, WireCluster.Produce(Id, producer, 0, 1, Id)));

        // The operator's coordinator epoch has not fenced the real coordinator, whose marker follows.
        await coordinator.AskAsync(new EndTxnRequest { TransactionalId = Id, ProducerId = producer }, 5);
        await WireCluster.UntilAsync(() => ListAsync(leader, Id, -1, 11), end => end.Offset >= 3);

        async Task<ErrorCode> WriteAsync(short epoch, int coordinatorEpoch, bool commit = false)
        {
            var request = new WriteTxnMarkersRequest();
            WriteTxnMarkersRequest.WritableTxnMarker marker = request.Markers.Add();
            (marker.ProducerId, marker.ProducerEpoch) = (producer, epoch);
            (marker.CoordinatorEpoch, marker.TransactionResult) = (coordinatorEpoch, commit);
            marker.Topics.Add(new() { Name = Id, PartitionIndexes = { 0 } });
            return (await leader.AskAsync(request, 2)).Markers[0].Topics[0].Partitions[0].ErrorCode;
        }
    }

    [Fact]
    public async Task Transactions_are_verified_and_filtered()
    {
        const string Id = "filtered";
        using KafkaClient leader = await cluster.CreateAsync(Id);
        using KafkaClient coordinator = await cluster.CoordinatorAsync(ofTransactions: true);
        ProducerId producer = await InitAsync(coordinator, Id);
        Assert.Equal(ErrorCode.TransactionAbortable, await AddAsync(coordinator, Id, producer, 0, verifyOnly: true));
        Assert.Equal(ErrorCode.None, await AddAsync(coordinator, Id, producer, 0));
        Assert.Equal(ErrorCode.None, await AddAsync(coordinator, Id, producer, 0, verifyOnly: true));

        Assert.Equal(Id, Assert.Single((await FilterAsync("filt.*", -1)).TransactionStates).TransactionalId);
        Assert.Empty((await FilterAsync("filt", -1)).TransactionStates);
        Assert.Empty((await FilterAsync(Id, 3_600_000)).TransactionStates);
        await WireCluster.UntilAsync(() => FilterAsync(Id, 1), listed => listed.TransactionStates.Count == 1);
        Assert.Equal(ErrorCode.InvalidRegularExpression, (await FilterAsync("(", -1)).ErrorCode);
        var states = new ListTransactionsRequest { StateFilters = { "PrepareEpochFence", "Odd" } };
        Assert.Equal(["Odd"], (await coordinator.AskAsync(states, 0)).UnknownStateFilters);

        Task<ListTransactionsResponse> FilterAsync(string pattern, long age) => coordinator.AskAsync(
            new ListTransactionsRequest { TransactionalIdPattern = pattern, DurationFilter = age }, 2);
    }

    private static async Task<ProducerId> InitAsync(KafkaClient coordinator, string id) => (await coordinator.AskAsync(
        new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 600_000 }, 5)).ProducerId;

    private static async Task<ErrorCode> SendAsync(KafkaClient leader, ProduceRequest request) =>
        TopicClient.AnswerIn(await leader.AskAsync(request, 12)).ErrorCode;

    private static async Task<ErrorCode> AddAsync(
        KafkaClient coordinator, string id, ProducerId producer, short epoch, bool verifyOnly = false)
    {
        var request = new AddPartitionsToTxnRequest();
        AddPartitionsToTxnRequest.BatchedTransaction entry = request.Transactions.Add();
        (entry.TransactionalId, entry.ProducerId, entry.ProducerEpoch) = (id, producer, epoch);
        entry.VerifyOnly = verifyOnly;
        entry.Topics.Add(new() { Name = id, Partitions = { 0 } });
        AddPartitionsToTxnResponse response = await coordinator.AskAsync(request, 5);
        return response.ResultsByTransaction[0].TopicResults[0].Results[0].PartitionErrorCode;
    }

    private static async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> ListAsync(
        KafkaClient leader, string topic, long timestamp, short version)
    {
        var request = new ListOffsetsRequest
        {
            IsolationLevel = (sbyte)(version >= 2 ? 1 : 0),
            Topics = { new() { Name = topic, Partitions = { new() { Timestamp = timestamp } } } },
        };
        return (await leader.AskAsync(request, version)).Topics[0].Partitions[0];
    }
}
