using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Xunit;
using static Broker.Server.Tests.Handlers.ProduceHandlerTests;

namespace Broker.Server.Tests.Handlers.Departing;

/// <summary>What clients hear of partitions that a stopping broker hands over.</summary>
public sealed class DepartureTests : IDisposable
{
    private const short WithoutLeaders = 9;
    private const short WithLeaders = 10;

    private readonly HandlerBench _bench = new();
    private readonly TopicImage _topic;
    private readonly FakePartition _moved;

    public DepartureTests()
    {
        _topic = _bench.Cluster.AddTopic("orders", 2);
        _moved = _bench.Partitions.Host(_topic, 0);
        _bench.Partitions.Host(_topic, 1);
        _moved.Outcome = new ProduceOutcome(PartitionFault.NotLeader);
        _moved.ReadFault = PartitionFault.NotLeader;
        _bench.Shutdown.Begin();
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Who_understands_it_hears_the_new_leader_as_soon_as_it_is_known()
    {
        Task<ProduceResponse> asked = _bench.AskAsync(Producing(-1, (0, "a")), WithLeaders);
        Assert.False(asked.IsCompleted);

        _bench.Cluster.Overlay(_topic, 0, leader: 3, epoch: 8);

        ProduceResponse.PartitionProduceResponse answer = (await asked).Responses[0].PartitionResponses[0];
        Assert.Equal(ErrorCode.NotLeaderOrFollower, answer.ErrorCode);
        Assert.Equal(3, answer.CurrentLeader!.LeaderId.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Any_other_loses_its_connection_once_others_lead(bool isKnown)
    {
        Task<ProduceResponse?> written = _bench.TryAskAsync(Producing(-1, (0, "a")), WithoutLeaders);
        Task<FetchResponse?> read = _bench.TryAskAsync(Fetching(), 11);
        Assert.False(_bench.Session.Closed.IsCancellationRequested);

        if (isKnown)
            _bench.Cluster.Overlay(_topic, 0, leader: 3, epoch: 8);
        else
            _bench.Shutdown.CompleteTransfer();

        Assert.Null(await written);
        Assert.Null(await read);
        Assert.True(_bench.Session.Closed.IsCancellationRequested);
    }

    [Fact]
    public async Task What_was_written_is_said_to_everybody()
    {
        _bench.Shutdown.CompleteTransfer();

        ProduceResponse response = await _bench.AskAsync(Producing(-1, (0, "a"), (1, "b")), WithoutLeaders);

        Assert.Equal(
            [ErrorCode.NotLeaderOrFollower, ErrorCode.None],
            response.Responses[0].PartitionResponses.Select(answer => answer.ErrorCode));
        Assert.False(_bench.Session.Closed.IsCancellationRequested);
    }

    internal static FetchRequest Fetching(int patience = 1000)
    {
        var request = new FetchRequest { MaxWaitMs = patience, MinBytes = 1, MaxBytes = 1 << 20, SessionEpoch = -1 };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = "orders";
        FetchRequest.FetchPartition partition = topic.Partitions.Add();
        (partition.CurrentLeaderEpoch, partition.PartitionMaxBytes) = (-1, 1 << 20);
        return request;
    }
}
