using System.Threading.Channels;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Consuming;

/// <summary>Fetch responses that a healthy cluster does not produce on demand.</summary>
public sealed class FetchResultsTests : IAsyncDisposable
{
    private static readonly TopicPartition Partition = new("t", 0);

    private readonly ScriptedBroker _broker = new() { Topics = { ["t"] = 1 }, TopicId = TopicId.New(new Random(1)) };
    private readonly Channel<(long Offset, int Epoch)> _fetches = Channel.CreateUnbounded<(long, int)>();
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(40));
    private readonly BrokerClient _client;

    public FetchResultsTests() => _client = BrokerClient.Create(new() { BootstrapServers = [_broker.Address] });

    private CancellationToken Token => _deadline.Token;

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task A_bounded_read_ends_in_a_compacted_gap_and_keeps_the_next_record()
    {
        Script(_broker, Records(0, 2), Records(10, 1), Records(10, 1));
        await using var consumer = await AssignAsync(new());

        var ends = new Dictionary<TopicPartition, Offset> { [Partition] = new(5) };
        Assert.Equal(2, await consumer.ReadUntilAsync(ends, Token).CountAsync(Token));
        Assert.Equal(new Offset(10), (await consumer.ReadAsync(Token).FirstAsync(Token)).Offset);
    }

    [Fact]
    public async Task After_truncation_reading_continues_where_the_logs_diverge()
    {
        Script(_broker, Records(0, 4), new() { DivergingEpoch = new() { Epoch = 1, EndOffset = 2 } }, Records(2, 1));
        await using var consumer = await AssignAsync(new());

        Assert.Equal([0, 1, 2, 3, 2], await OffsetsAsync(consumer, 5));
        Assert.Equal([(0, -1), (4, 1), (2, -1)], await _fetches.Reader.ReadAllAsync(Token).Take(3).ToListAsync(Token));
    }

    [Fact]
    public async Task Truncation_is_an_error_without_a_reset_policy()
    {
        Script(_broker, Records(0, 4), new() { DivergingEpoch = new() { Epoch = 1, EndOffset = 2 } });
        await using var consumer = await AssignAsync(new() { OffsetReset = OffsetResetPolicy.Error });

        var error = await Assert.ThrowsAsync<RequestException>(() => OffsetsAsync(consumer, 5));

        Assert.Equal((Partition, new Offset(2)), (error.Partition, error.TruncatedAt));
    }

    [Fact]
    public async Task A_recreated_topic_is_not_read_from_the_old_position()
    {
        Script(_broker, Records(0, 4));
        await using var consumer = await AssignAsync(new() { OffsetReset = OffsetResetPolicy.Error });
        await OffsetsAsync(consumer, 4);
        TopicId old = _broker.TopicId;
        _broker.TopicId = TopicId.New(new Random(2));
        _broker.On<FetchRequest>(ApiKey.Fetch, request => Response(
            request,
            request.Topics[0].TopicId == old ? new() { ErrorCode = ErrorCode.UnknownTopicId } : Records(4, 1)));

        var error = await Assert.ThrowsAsync<RequestException>(() => OffsetsAsync(consumer, 1));

        Assert.Contains("created again", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_preferred_replica_is_read_until_it_fails()
    {
        await using ScriptedBroker follower = new();
        MetadataResponse metadata = new();
        metadata.Brokers.Add(new() { NodeId = new(1), Host = _broker.Address.Host, Port = _broker.Address.Port });
        metadata.Brokers.Add(new() { NodeId = new(2), Host = follower.Address.Host, Port = follower.Address.Port });
        metadata.Topics.Add(new() { Name = "t", TopicId = _broker.TopicId });
        metadata.Topics[0].Partitions.Add().LeaderId = ScriptedBroker.Id;
        _broker.On<MetadataRequest>(ApiKey.Metadata, _ => metadata);
        follower.On<MetadataRequest>(ApiKey.Metadata, _ => metadata);
        Script(_broker, new() { PreferredReadReplica = new(2) }, Records(2, 1));
        Script(follower, Records(0, 2), new() { ErrorCode = ErrorCode.OffsetOutOfRange });
        await using var consumer = await AssignAsync(new() { Rack = "near", MaxWait = TimeSpan.FromMinutes(1) });

        Assert.Equal([0, 1, 2], await OffsetsAsync(consumer, 3));
    }

    private static FetchResponse.PartitionData Records(long offset, int count) =>
        new() { Records = FetchedBatchesTests.Batch(offset, count) };

    private static FetchResponse Response(FetchRequest request, FetchResponse.PartitionData data)
    {
        FetchResponse response = new();
        response.Responses.Add(new() { TopicId = request.Topics[0].TopicId, Partitions = { data } });
        return response;
    }

    private void Script(ScriptedBroker broker, params FetchResponse.PartitionData[] script)
    {
        Queue<FetchResponse.PartitionData> responses = new(script);
        broker.On<FetchRequest>(ApiKey.Fetch, request =>
        {
            FetchRequest.FetchPartition partition = request.Topics[0].Partitions[0];
            _fetches.Writer.TryWrite((partition.FetchOffset, partition.LastFetchedEpoch));
            return responses.TryDequeue(out var data) ? Response(request, data) : null;
        });
    }

    // With a read-ahead of one, each response is fully read before the next fetch.
    private async Task<IBrokerConsumer<byte[], byte[]>> AssignAsync(ConsumerOptions options)
    {
        var consumer = _client.CreateConsumer<byte[], byte[]>(options with { ReadAhead = 1 });
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [Partition] = StartPosition.At(Offset.Zero) }, Token);
        return consumer;
    }

    private async Task<List<long>> OffsetsAsync(IBrokerConsumer<byte[], byte[]> consumer, int count) =>
        await consumer.ReadAsync(Token).Take(count).Select(record => record.Offset.Value).ToListAsync(Token);
}
