using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Producing;

/// <summary>
/// While a producer lives, its topic is deleted and created again: the new one has no batch of this producer, and its
/// leaders begin with the first epoch.
/// </summary>
public sealed class TopicCreatedAnewTests : IAsyncDisposable
{
    private const string Topic = "again";

    private readonly ScriptedBroker _broker = new() { Topics = { [Topic] = 1 }, TopicId = TopicId.New(new Random(1)) };
    private readonly List<(long Producer, int Sequence)> _sent = [];
    private readonly Queue<ErrorCode> _answers = [];
    private int _producers;
    private ErrorCode _recreatedAt = ErrorCode.NotLeaderOrFollower;

    public TopicCreatedAnewTests()
    {
        _broker.On<InitProducerIdRequest>(
            ApiKey.InitProducerId, _ => new InitProducerIdResponse { ProducerId = new ProducerId(++_producers) });
        _broker.On<ProduceRequest>(ApiKey.Produce, Answer);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task A_batch_that_was_certainly_not_written_is_sent_under_a_new_number()
    {
        await SendAsync(ErrorCode.None, ErrorCode.OutOfOrderSequenceNumber, ErrorCode.None);

        Assert.Equal([(1, 0), (1, 1), (2, 0)], _sent);
    }

    /// <summary>The first try may have been written to the topic that is gone, which is no harm.</summary>
    [Fact]
    public async Task So_is_one_that_only_the_last_topic_may_have()
    {
        await SendAsync(
            ErrorCode.None, ErrorCode.NotLeaderOrFollower, ErrorCode.OutOfOrderSequenceNumber, ErrorCode.None);

        Assert.Equal([(1, 0), (1, 1), (1, 1), (2, 0)], _sent);
    }

    [Theory]
    [InlineData(ErrorCode.OutOfOrderSequenceNumber)]
    [InlineData(ErrorCode.UnknownProducerId)]
    public async Task A_rejection_that_precedes_the_new_metadata_does_not_fail_the_batch(ErrorCode rejection)
    {
        _recreatedAt = rejection;

        await SendAsync(ErrorCode.None, ErrorCode.RequestTimedOut, rejection, ErrorCode.None);

        Assert.Equal([(1, 0), (1, 1), (1, 1), (2, 0)], _sent);
    }

    [Fact]
    public async Task One_that_this_topic_may_have_is_not_sent_again()
    {
        RequestException refused = await Assert.ThrowsAsync<RequestException>(() => SendAsync(
            ErrorCode.None, ErrorCode.RequestTimedOut, ErrorCode.OutOfOrderSequenceNumber));

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, refused.Code);
        Assert.Equal([(1, 0), (1, 1), (1, 1)], _sent);
    }

    /// <summary>Two records, one after the other, with these answers.</summary>
    private async Task SendAsync(params ErrorCode[] answers)
    {
        Array.ForEach(answers, _answers.Enqueue);
        await using BrokerClient client = await _broker.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer(
            new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(10), Linger = TimeSpan.Zero });
        ProducerRecord record = new() { Topic = Topic, Value = "value"u8.ToArray() };
        await producer.SendAsync(record, Token);
        await producer.SendAsync(record, Token);
    }

    private ProduceResponse Answer(ProduceRequest request)
    {
        RecordBatchHeader batch = RecordBatchHeader.Read(request.TopicData[0].PartitionData[0].Records.Memory.Span);
        _sent.Add((batch.ProducerId.Value, batch.BaseSequence));
        ProduceResponse response = new();
        ProduceResponse.TopicProduceResponse topic = response.Responses.Add();
        topic.Name = Topic;
        ProduceResponse.PartitionProduceResponse partition = topic.PartitionResponses.Add();
        partition.ErrorCode = _answers.Dequeue();
        if (partition.ErrorCode == _recreatedAt)
        {
            // Its leader's epoch is lower than what the producer knows of the last topic: only metadata tells.
            partition.CurrentLeader = new ProduceResponse.LeaderIdAndEpoch { LeaderId = ScriptedBroker.Id };
            _broker.TopicId = TopicId.New(new Random(2));
        }

        return response;
    }
}
