using Broker.Client.Connections;
using Broker.Client.Groups;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Metadata;

/// <summary>Broker 3 leads two partitions at first. Partition 0 must not wait for partition 1.</summary>
public sealed class LeaderDiscoveryTests : IAsyncDisposable
{
    private static readonly TopicPartition[] Both = [new("t", 0), new("t", 1)];

    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(30));
    private readonly ScriptedNetwork _network = new();
    private readonly ScriptedCluster _cluster;
    private readonly BrokerClient _client;

    public LeaderDiscoveryTests()
    {
        _cluster = _network.Start(new("own", 1, 2, 3) { Leaders = [3, 3] });
        _client = BrokerClient.Create(_network.Options);
    }

    private CancellationToken Token => _deadline.Token;

    public ValueTask DisposeAsync()
    {
        _deadline.Dispose();
        return _client.DisposeAsync();
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(3)]
    public async Task A_batch_leaves_a_silent_broker_without_the_rest_of_its_request(int otherLeader)
    {
        _network[3].On<ProduceRequest>(ApiKey.Produce, _ => FallSilent(otherLeader));
        await using Producer producer = CreateProducer(linger: TimeSpan.FromMinutes(1));
        Task[] sent = [SendAsync(producer, 0), SendAsync(producer, 1)];
        Task flushed = producer.FlushAsync(Token);

        await sent[0];

        Assert.False(sent[1].IsCompleted);
        _cluster.Leaders = [1, 2];
        await flushed;
        Assert.Equal(["own/1", "own/2"], _network.Written);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(3)]
    public async Task A_fetch_leaves_a_silent_broker_without_the_other_partition(int otherLeader)
    {
        TaskCompletionSource<FetchRequest> fetched = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _network[3].On<FetchRequest>(ApiKey.Fetch, _ => FallSilent(otherLeader));
        _network[1].On<FetchRequest>(ApiKey.Fetch, each => fetched.TrySetResult(each) ? new FetchResponse() : null);
        await using Consumer consumer = _client.CreateConsumer(new() { MaxWait = TimeSpan.FromMilliseconds(20) });

        await consumer.AssignAsync(Both.ToDictionary(each => each, _ => StartPosition.At(Offset.Zero)), Token);

        Assert.Equal(0, (await fetched.Task.WaitAsync(Token)).Topics.Single().Partitions.Single().Partition);
    }

    [Fact]
    public async Task A_slow_broker_keeps_its_request_while_it_leads_one_of_the_partitions()
    {
        await _client.MetadataCache.RefreshAsync(["t"], Token);
        _cluster.Leaders = [1, 3];
        TaskCompletionSource<int> response = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int pings = 0;
        _network[3].Waits = request =>
        {
            if (request is ApiVersionsRequest && ++pings == 4)
                response.SetResult(7);
            return false;
        };
        await using ConnectionPool patient = new(_client.Options with { SilenceLimit = TimeSpan.FromHours(1) });

        int result = await new LeaderWatch(_client.Options, patient, _client.MetadataCache)
            .WaitAsync(ScriptedNetwork.At(3), Both, TimeSpan.Zero, response.Task.WaitAsync, Token);

        Assert.Equal(7, result);
    }

    [Fact]
    public async Task Admin_offsets_do_not_wait_for_a_silent_former_leader()
    {
        _network[3].On<ListOffsetsRequest>(ApiKey.ListOffsets, _ => FallSilent(-1));
        _network[1].On<ListOffsetsRequest>(ApiKey.ListOffsets, _ =>
            new ListOffsetsResponse { Topics = { new() { Name = "t", Partitions = { new() { Offset = 5 } } } } });
        ClientOptions options = _client.Options with { OperationTimeout = TimeSpan.FromMilliseconds(100) };

        var found = await new LogBounds(options, _client.Connections, _client.AdminClient)
            .FindAsync(Both, StartPosition.Latest, Token);

        Assert.Equal(KeyValuePair.Create(Both[0], new Offset(5)), Assert.Single(found));
    }

    [Fact]
    public async Task Metadata_does_not_share_a_connection_with_records()
    {
        await using Producer producer = CreateProducer();
        await SendAsync(producer, 0);

        Assert.NotSame(
            await _client.Connections.GetAsync(ScriptedNetwork.At(3), Token),
            await _client.Connections.GetForLookupAsync(ScriptedNetwork.At(3), Token));
    }

    [Fact]
    public async Task Records_without_a_key_avoid_a_partition_without_a_leader()
    {
        _cluster.Leaders = [3, -1];
        await using Producer producer = CreateProducer();

        for (int i = 0; i < 8; i++)
            Assert.Equal(Both[0], (await SendAsync(producer, null)).Partition);
    }

    private Producer CreateProducer(TimeSpan linger = default) =>
        _client.CreateProducer(new() { Linger = linger, CloseTimeout = TimeSpan.FromSeconds(1) });

    private Task<RecordPosition> SendAsync(Producer producer, int? partition) => producer
        .SendAsync(new ProducerRecord { Topic = "t", Partition = partition, Value = new byte[1] }, Token)
        .WaitAsync(Token);

    private IResponse? FallSilent(int otherLeader)
    {
        (_network[3].IsSilent, _cluster.Leaders) = (true, [1, otherLeader]);
        return null;
    }
}
