using Broker.Client.Consuming;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Client.Tests.Consuming;

/// <summary>A consumer of many partitions, of which one has records. The clock stands still.</summary>
public sealed class QuietCursorTests : IAsyncLifetime
{
    private const int Partitions = 100;
    private const int Active = 70;

    private readonly ScriptedBroker _broker =
        new() { Topics = { ["t"] = Partitions }, TopicId = TopicId.New(new Random(1)) };

    private readonly CancellationTokenSource _end = new(TimeSpan.FromSeconds(40));
    private readonly FakeTimeProvider _clock = new();
    private readonly SortedDictionary<int, long> _session = [];
    private ConsumerState _state = null!;
    private BrokerClient _client = null!;
    private Task _fetching = Task.CompletedTask;

    public async ValueTask InitializeAsync()
    {
        _broker.On<FetchRequest>(ApiKey.Fetch, Answer);
        _client = BrokerClient.Create(new() { BootstrapServers = [_broker.Address], Clock = _clock });
        await _client.MetadataCache.RefreshAsync(["t"], _end.Token);
        _state = new(_clock);
        _state.Assign([.. Enumerable.Range(0, Partitions).Select(index => new TopicPartition("t", index))]);
        foreach (PartitionCursor cursor in _state.Cursors.Values)
            cursor.MoveTo(Offset.Zero);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _fetching;
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
        _end.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_record_costs_no_pass_over_the_other_cursors(int readAhead)
    {
        (int passes, long next) = (0, 0);
        await foreach (var record in Start(readAhead).Take(200))
        {
            Assert.Equal(next++, record.Offset.Value);

            // Routing a cursor clears this.
            lock (_state.Lock)
            {
                PartitionCursor quiet = _state.CursorOf(new("t", 0));
                passes += quiet.MissingSince is null ? 1 : 0;
                quiet.MissingSince = 1;
            }
        }

        Assert.InRange(passes, 1, 2);
    }

    [Fact]
    public async Task A_pause_and_a_seek_reach_a_continuing_session()
    {
        await foreach (var record in Start(readAhead: 1))
        {
            if (record.Offset.Value == 10)
                _state.Update(() => _state.CursorOf(new("t", 1)).IsPaused = true);
            if (record.Offset.Value == 20)
                _state.Update(() => _state.CursorOf(new("t", 2)).Rewind(new Offset(5)));
            if (record.Offset.Value == 30)
                break;
        }

        lock (_session)
            Assert.Equal((Partitions - 1, false, 5L), (_session.Count, _session.ContainsKey(1), _session[2]));
    }

    [Fact]
    public void The_reader_skips_to_the_next_cursor_with_records_or_an_error()
    {
        _state.CursorOf(new("t", 10)).Add(new FetchedBatches(Offset.Zero, FetchedBatchesTests.Batch(0, 1)));
        _state.CursorOf(new("t", 50)).Error = new InvalidOperationException();
        Assert.Equal([10, 39, 49], Array.ConvertAll([0, 11, 51], (int slot) => _state.Changes.CountIdle(slot)));

        _state.Assign([new("t", 9), new("t", 50)]);
        Assert.Equal(1, _state.Changes.CountIdle(0));
    }

    private IAsyncEnumerable<ConsumedRecord<byte[], byte[]>> Start(int readAhead)
    {
        ClientOptions options = _client.Options;
        ConsumerOptions settings = new() { ReadAhead = readAhead, Isolation = Isolation.ReadUncommitted };
        var positions = new PositionResolver(options, settings, _state, null!, null);
        _fetching = new Fetcher(options, settings, _client.Connections, _client.MetadataCache, _state, positions)
            .RunAsync(_end.Token);
        var reader = new RecordReader<byte[], byte[]>(options, settings, _state, Serdes.Bytes, Serdes.Bytes);
        return reader.ReadBatchesAsync(_end.Token).SelectMany(batch => batch.ToArray());
    }

    private FetchResponse Answer(FetchRequest request)
    {
        lock (_session)
        {
            if (request.SessionEpoch == 0)
                _session.Clear();
            foreach (FetchRequest.FetchPartition listed in request.Topics.SelectMany(topic => topic.Partitions))
                _session[listed.Partition] = listed.FetchOffset;
            foreach (int index in request.ForgottenTopicsData.SelectMany(topic => topic.Partitions))
                _session.Remove(index);

            var response = new FetchResponse { SessionId = 9 };
            response.Responses.Add().TopicId = _broker.TopicId;
            response.Responses[0].Partitions.Add(
                new() { PartitionIndex = Active, Records = FetchedBatchesTests.Batch(_session[Active], 1) });
            return response;
        }
    }
}
