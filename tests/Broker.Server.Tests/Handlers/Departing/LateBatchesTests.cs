using System.Buffers.Binary;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Network.Frames;
using Broker.Server.Partitions;
using Xunit;
using static Broker.Server.Tests.Handlers.ProduceHandlerTests;
using static Broker.Server.Tests.Handlers.SequenceGapsTests;
using PartitionAnswer = Broker.Protocol.Messages.ProduceResponse.PartitionProduceResponse;

namespace Broker.Server.Tests.Handlers.Departing;

/// <summary>What becomes of batches that come to a broker that has handed their partitions over.</summary>
public sealed class LateBatchesTests : IDisposable
{
    private const short WithoutLeaders = 7;

    private readonly HandlerBench _leaving = new();
    private readonly HandlerBench _leading = new();
    private readonly TopicImage _topic;
    private readonly FakePartition[] _left;
    private readonly FakePartition _taken;

    public LateBatchesTests()
    {
        _topic = _leaving.Cluster.AddTopic("orders", 2);
        _left = [.. Enumerable.Range(0, 2).Select(partition => _leaving.Partitions.Host(_topic, partition))];
        foreach (FakePartition partition in _left)
        {
            partition.Outcome = new ProduceOutcome(PartitionFault.NotLeader);
            partition.Leader = new LeaderView(BrokerId.None, new Term(5));
        }

        TopicImage there = _leading.Cluster.AddTopic("orders", 2);
        _taken = _leading.Partitions.Host(there, 0);
        _leading.Partitions.Host(there, 1);
        _leaving.Shutdown.Begin();
    }

    public void Dispose()
    {
        _leaving.Dispose();
        _leading.Dispose();
    }

    [Fact]
    public async Task A_batch_too_large_for_a_peer_frame_is_not_forwarded()
    {
        Lead(0, 1);
        ProduceRequest request = Producing(-1, (0, "a"));
        request.TopicData[0].PartitionData[0].Records = new byte[64 << 20];

        ProduceResponse response = await _leaving.AskAsync(request, 12);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, response.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Empty(_taken.Produced);
    }

    [Fact]
    public async Task A_batch_sent_by_topic_id_is_forwarded_by_name()
    {
        Lead(0, 1);
        ProduceRequest request = Producing(-1, (0, "a"));
        request.TopicData[0].TopicId = _topic.Id;

        ProduceResponse.TopicProduceResponse result = (await _leaving.AskAsync(request, 13)).Responses[0];

        Assert.Equal((_topic.Id, 40), (result.TopicId, result.PartitionResponses[0].BaseOffset));
        Assert.Equal(12, _leaving.Others.LastVersion);
    }

    [Fact]
    public async Task They_are_written_by_the_new_leader_once_it_is_known()
    {
        Task<ProduceResponse> asked = _leaving.AskAsync(Producing(-1, (0, "a"), (1, "a")), WithoutLeaders);
        Assert.False(asked.IsCompleted);

        Lead(0, 1);

        PartitionAnswer[] answers = [.. (await asked).Responses.SelectMany(topic => topic.PartitionResponses)];
        Assert.Equal([0, 1], answers.Select(answer => answer.Index));
        Assert.All(answers, answer => Assert.Equal((ErrorCode.None, 40), (answer.ErrorCode, answer.BaseOffset)));
        Assert.Equal("a"u8.ToArray(), Assert.Single(_taken.Produced).Batch);
    }

    [Fact]
    public async Task A_leader_that_is_not_known_yet_when_all_is_handed_over_is_waited_for()
    {
        _leaving.Shutdown.CompleteTransfer();
        Task<ProduceResponse> asked = _leaving.AskAsync(Producing(-1, (0, "a")), WithoutLeaders);
        Assert.False(asked.IsCompleted);

        Lead(0);

        Assert.Equal(ErrorCode.None, (await asked).Responses[0].PartitionResponses[0].ErrorCode);
    }

    [Fact]
    public async Task Those_of_one_connection_stay_in_order()
    {
        _taken.Outcome = null;
        foreach (string value in (string[])["a", "b", "c"])
        {
            ProduceRequest request = Producing(-1, (0, value));
            await _leaving.Session.BeginAsync(HandlerBench.FrameOf(request, WithoutLeaders, value[0]));
        }

        Lead(0);

        // A leader that was elected just now may refuse the first: nothing overtakes it. One that took it takes all.
        await Eventually.HoldsAsync(() => _taken.Open.Count > 0);
        await Task.Yield();
        Assert.Single(_taken.Open);
        Answer(0);
        await Eventually.HoldsAsync(() => _taken.Open.Count == 3);
        Answer(2);
        Answer(1);

        foreach (char value in "abc")
        {
            ResponseFrame response = (await _leaving.Session.NextAsync())!;
            Assert.Equal(value, BinaryPrimitives.ReadInt32BigEndian(response.Writer.ToArray().AsSpan(4)));
            _leaving.Session.Sent(response);
        }

        Assert.Equal(["a", "b", "c"], _taken.Produced.Select(each => System.Text.Encoding.UTF8.GetString(each.Batch)));
    }

    [Fact]
    public async Task Who_pauses_between_requests_is_sent_elsewhere_right_after_an_answer()
    {
        Lead(0);

        int written = 0;
        while (!_leaving.Session.IsOver)
        {
            Assert.True(++written < 1000, "it stays for ever");
            await WriteAsync(written);
            ResponseFrame? response = await _leaving.Session.NextAsync();
            Assert.NotNull(response);
            _leaving.Session.Sent(response);

            // So long is this client's pause, or longer.
            if (!_leaving.Session.IsOver)
                await Task.Delay(5, TestContext.Current.CancellationToken);
        }

        Assert.Equal(written, _taken.Produced.Count);
    }

    [Fact]
    public async Task Who_never_pauses_is_sent_elsewhere_too()
    {
        Lead(0);

        for (int written = 0; !_leaving.Session.IsOver; written++)
        {
            Assert.True(written < 10_000_000, "it stays for ever");
            await WriteAsync(written);
            while (_leaving.Session.TryNext(out ResponseFrame? response))
            {
                // The next is under way already when the client hears of the last.
                await WriteAsync(++written);
                _leaving.Session.Sent(response);
            }
        }

        Assert.Null(await _leaving.Session.NextAsync());
    }

    /// <summary>
    /// Between two batches this broker led for a moment: it judged the second, and the first was written elsewhere.
    /// </summary>
    [Fact]
    public async Task What_comes_behind_a_batch_that_was_passed_on_is_not_called_out_of_order()
    {
        await _leaving.Session.BeginAsync(HandlerBench.FrameOf(Numbered(7, 0), WithoutLeaders, 0));
        _left[0].Outcome = new ProduceOutcome(PartitionFault.OutOfOrderSequence);
        await _leaving.Session.BeginAsync(HandlerBench.FrameOf(Numbered(7, 1), WithoutLeaders, 1));

        Lead(0);

        ResponseFrame first = (await _leaving.Session.NextAsync())!;
        Assert.Equal(ErrorCode.None, HandlerBench.Read<ProduceResponse>(first, WithoutLeaders, 0)
            .Responses[0].PartitionResponses[0].ErrorCode);
        _leaving.Session.Sent(first);

        // It comes again, to another broker.
        Assert.Null(await _leaving.Session.NextAsync());
    }

    [Fact]
    public async Task An_answer_that_got_lost_is_not_asked_for_twice()
    {
        _leaving.Others.LosesAnswers = true;
        Lead(0);

        ProduceResponse response = await _leaving.AskAsync(Producing(-1, (0, "a")), WithoutLeaders);

        Assert.Equal(ErrorCode.RequestTimedOut, response.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Single(_taken.Produced);
    }

    [Fact]
    public async Task They_are_not_passed_on_for_ever()
    {
        // Each of the two believes that the other leads.
        _leading.Cluster.Overlay(_leading.Cluster.Image.FindTopic("orders")!, 0, leader: 1, epoch: 8);
        _leading.Shutdown.Begin();
        _leading.Others.Benches[1] = _leaving;
        _taken.Outcome = new ProduceOutcome(PartitionFault.NotLeader);
        Lead(0);

        Task<ProduceResponse?> asked = _leaving.TryAskAsync(Producing(-1, (0, "a")), WithoutLeaders);
        await Eventually.HoldsAsync(() => _taken.Produced.Count > 1);
        _taken.Outcome = new ProduceOutcome(PartitionFault.None) { BaseOffset = new Offset(7) };

        Assert.Equal(7, (await asked)!.Responses[0].PartitionResponses[0].BaseOffset);
    }

    private void Answer(int batch) => _taken.Open[batch].SetResult(
        new ProduceOutcome(PartitionFault.None) { BaseOffset = new Offset(batch) });

    private ValueTask WriteAsync(int correlation) => _leaving.Session.BeginAsync(
        HandlerBench.FrameOf(Producing(-1, (0, "a")), WithoutLeaders, correlation));

    private void Lead(params int[] partitions)
    {
        _leaving.Others.Benches[3] = _leading;
        foreach (int partition in partitions)
            _leaving.Cluster.Overlay(_topic, partition, leader: 3, epoch: 8);
    }
}
