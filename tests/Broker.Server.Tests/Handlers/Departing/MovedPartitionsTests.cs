using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Network.Frames;
using Broker.Server.Partitions;
using Xunit;
using static Broker.Server.Tests.Handlers.ProduceHandlerTests;
using PartitionAnswer = Broker.Protocol.Messages.ProduceResponse.PartitionProduceResponse;

namespace Broker.Server.Tests.Handlers.Departing;

/// <summary>What clients see of a partition that moves while the broker stays.</summary>
public sealed class MovedPartitionsTests : IDisposable
{
    private const short FetchWithoutLeaders = 15;
    private const short FetchWithLeaders = 16;
    private const short ProduceWithoutLeaders = 9;
    private const short ProduceWithLeaders = 10;

    private readonly HandlerBench _bench = new();
    private readonly HandlerBench _leading = new();
    private readonly TopicImage _topic;
    private readonly FakePartition _moved;
    private readonly FakePartition _taken;

    public MovedPartitionsTests()
    {
        _topic = _bench.Cluster.AddTopic("orders", 1);
        _moved = _bench.Partitions.Host(_topic, 0);
        _moved.Outcome = new ProduceOutcome(PartitionFault.NotLeader);
        _moved.HasLedLately = true;
        _bench.Cluster.Overlay(_topic, 0, leader: 2, epoch: 6);
        _taken = _leading.Partitions.Host(_leading.Cluster.AddTopic("orders", 1), 0);
        _bench.Others.Benches[2] = _leading;
    }

    public void Dispose()
    {
        _bench.Dispose();
        _leading.Dispose();
    }

    [Theory]
    [InlineData(FetchWithoutLeaders, true)]
    [InlineData(FetchWithLeaders, false)]
    public async Task Who_does_not_understand_who_leads_reads_on(short version, bool stays)
    {
        await ReadAsync(version);
        Assert.Equal(stays, _moved.Read.Stays);
    }

    [Fact]
    public async Task A_broker_that_has_handed_over_all_keeps_no_reader()
    {
        _bench.Shutdown.Begin();
        _bench.Shutdown.CompleteTransfer();

        await ReadAsync(FetchWithoutLeaders);

        Assert.False(_moved.Read.Stays);
    }

    [Theory]
    [InlineData(FetchWithoutLeaders)]
    [InlineData(FetchWithLeaders)]
    public async Task A_broker_that_stops_sends_readers_on_when_others_lead_all_that_they_read(short version)
    {
        TopicImage second = _bench.Cluster.AddTopic("payments", 1);
        _bench.Partitions.Host(second, 0);
        _bench.Shutdown.Begin();

        await ReadAsync(version, second);
        Assert.Equal(version == FetchWithoutLeaders, _moved.Read.Stays);

        _bench.Cluster.Overlay(second, 0, leader: 3, epoch: 6);
        await ReadAsync(version, second);
        Assert.False(_moved.Read.Stays);
    }

    [Theory]
    [InlineData(FetchWithoutLeaders, true)]
    [InlineData(FetchWithLeaders, false)]
    public async Task A_stopping_broker_keeps_only_readers_who_do_not_understand(short version, bool stays)
    {
        TopicImage second = _bench.Cluster.AddTopic("payments", 1);
        _bench.Partitions.Host(second, 0);
        _bench.Shutdown.Begin();

        await ReadAsync(version, second);

        Assert.Equal(stays, _moved.Read.Stays);
    }

    [Theory]
    [InlineData(ProduceWithoutLeaders, false)]
    [InlineData(ProduceWithLeaders, true)]
    public async Task What_comes_to_be_written_is_passed_on_and_the_client_told_who_leads(short version, bool hears)
    {
        PartitionAnswer answer = await WriteAsync(version);

        Assert.Equal((ErrorCode.None, 40), (answer.ErrorCode, answer.BaseOffset));
        Assert.Equal(hears ? 2 : null, answer.CurrentLeader?.LeaderId.Value);
        Assert.Single(_taken.Produced);
        Assert.False(_bench.Session.Closed.IsCancellationRequested);
    }

    [Theory]
    [InlineData("librdkafka")]
    [InlineData(ClientSoftware.Sdk)]
    public async Task Every_client_gets_the_hint_with_its_last_response_in_flight(string software)
    {
        await _bench.AskAsync(
            new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" }, 3);
        _taken.Outcome = null;
        for (int i = 0; i < 2; i++)
            await _bench.Session.BeginAsync(HandlerBench.FrameOf(Producing(-1, (0, "a")), ProduceWithLeaders, i));

        var told = new List<int?>();
        for (int i = 0; i < 2; i++)
        {
            await Eventually.HoldsAsync(() => _taken.Open.Count > i);
            _taken.Open[i].SetResult(new ProduceOutcome(PartitionFault.None) { BaseOffset = new Offset(i) });
            ResponseFrame response = (await _bench.Session.NextAsync())!;
            ProduceResponse answer = HandlerBench.Read<ProduceResponse>(response, ProduceWithLeaders, i);
            told.Add(answer.Responses[0].PartitionResponses[0].CurrentLeader?.LeaderId.Value);
            _bench.Session.Sent(response);
        }

        Assert.Equal([null, 2], told);
    }

    [Fact]
    public async Task A_client_that_always_has_requests_in_flight_gets_the_hint_eventually()
    {
        _moved.Outcome = null;
        for (int i = 0; i < 2; i++)
            await _bench.Session.BeginAsync(HandlerBench.FrameOf(Producing(-1, (0, "a")), ProduceWithLeaders, i));
        _moved.Outcome = new ProduceOutcome(PartitionFault.NotLeader);

        for (int i = 1; i < _bench.Shutdown.Options.MaxForwardedWithoutHint; i++)
            Assert.Null((await WriteAsync(ProduceWithLeaders)).CurrentLeader);
        Assert.Equal(2, (await WriteAsync(ProduceWithLeaders)).CurrentLeader?.LeaderId.Value);
    }

    [Fact]
    public async Task A_broker_that_has_not_led_lately_passes_nothing_on()
    {
        _moved.HasLedLately = false;

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await WriteAsync(ProduceWithoutLeaders)).ErrorCode);
        Assert.Empty(_taken.Produced);
    }

    [Fact]
    public async Task A_demoted_broker_redirects_producers_instead_of_forwarding()
    {
        _bench.Cluster.Slow.Add(_bench.Cluster.Self);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await WriteAsync(ProduceWithoutLeaders)).ErrorCode);
        Assert.Empty(_taken.Produced);
    }

    [Fact]
    public async Task After_a_forwarded_batch_times_out_producers_are_redirected_until_the_next_leader()
    {
        _bench.Others.LosesAnswers = true;
        Assert.Equal(ErrorCode.RequestTimedOut, (await WriteAsync(ProduceWithoutLeaders)).ErrorCode);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await WriteAsync(ProduceWithoutLeaders)).ErrorCode);

        _bench.Others.LosesAnswers = false;
        _bench.Cluster.Overlay(_topic, 0, leader: 2, epoch: 8);
        Assert.Equal(ErrorCode.None, (await WriteAsync(ProduceWithoutLeaders)).ErrorCode);
    }

    [Fact]
    public async Task Who_sends_more_than_can_be_passed_on_is_told()
    {
        _moved.Outcome = null;
        for (int i = 0; i < 9; i++)
            await _bench.Session.BeginAsync(HandlerBench.FrameOf(Producing(-1, (0, "a")), ProduceWithoutLeaders, i));
        foreach (TaskCompletionSource<ProduceOutcome> open in _moved.Open)
            open.SetResult(new ProduceOutcome(PartitionFault.NotLeader));

        ResponseFrame response = (await _bench.Session.NextAsync())!;
        ProduceResponse answer = HandlerBench.Read<ProduceResponse>(response, ProduceWithoutLeaders, 0);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, answer.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private async Task<PartitionAnswer> WriteAsync(short version) =>
        (await _bench.AskAsync(Producing(-1, (0, "a")), version)).Responses[0].PartitionResponses[0];

    private async Task ReadAsync(short version, params TopicImage[] others)
    {
        FetchRequest request = DepartureTests.Fetching(patience: 0);
        request.Topics[0].TopicId = _topic.Id;
        foreach (TopicImage other in others)
        {
            FetchRequest.FetchTopic topic = request.Topics.Add();
            topic.TopicId = other.Id;
            topic.Partitions.Add().CurrentLeaderEpoch = -1;
        }

        await _bench.AskAsync(request, version);
    }
}
