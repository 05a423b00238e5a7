using System.Collections.Frozen;
using Broker.Client.Metadata;
using Broker.Client.Producing;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Producing;

public sealed class BatchQueuesTests
{
    private static readonly BrokerId Leader = new(1);
    private static readonly ClusterSnapshot Cluster = new(
        new Dictionary<BrokerId, HostAndPort> { [Leader] = new("localhost", 9092) }.ToFrozenDictionary(),
        new Dictionary<string, TopicSnapshot> { ["t"] = new("t", default, [new(Leader, new(1))]) }.ToFrozenDictionary(),
        Leader,
        DateTimeOffset.UnixEpoch);

    [Theory]
    [InlineData(0, false, 5)]
    [InlineData(2, false, 1)]
    [InlineData(0, true, 1)]
    public void A_batch_goes_alone_after_a_pause_or_a_throttle(int idleSeconds, bool isThrottled, int inFlight)
    {
        PreemptedClock clock = new();
        BatchQueues queues =
            new(ClientOptions.For("localhost:9092") with { Clock = clock }, new() { BatchBytes = 1 }, new(1000));
        queues.Complete(Assert.Single(Send(1)), Offset.Zero, isThrottled);
        clock.Now += idleSeconds * clock.TimestampFrequency;

        List<SentBatch> sent = Send(20);

        Assert.Equal(inFlight, sent.Count);
        sent.ForEach(each => queues.Complete(each, Offset.Zero));
        Assert.Equal(5, Send(20).Count);

        List<SentBatch> Send(int records)
        {
            Dictionary<BrokerId, List<SentBatch>> ready = [];
            for (int i = 0; i < records; i++)
            {
                queues.Append(new("t", 0), new OutgoingRecord { Topic = "t", Value = new byte[1] }, 0);
                queues.Collect(Cluster, () => new(new(1), 0), ready);
            }

            return ready[Leader];
        }
    }

    [Fact]
    public void A_transaction_that_begins_while_the_sender_is_preempted_gets_its_own_epoch()
    {
        var clock = new PreemptedClock();
        var queues = new BatchQueues(
            ClientOptions.For("localhost:9092") with { Clock = clock },
            new ProducerOptions { TransactionalId = "id", Linger = TimeSpan.Zero },
            new BufferBudget(1000));
        var identity = new ProducerIdentity(new ProducerId(1), 4);
        clock.Meanwhile = () =>
        {
            identity = identity with { Epoch = 5 };
            queues.Append(new TopicPartition("t", 0), new OutgoingRecord { Topic = "t", Value = new byte[10] }, 20);
        };

        Dictionary<BrokerId, List<SentBatch>> ready = [];
        queues.Collect(Cluster, () => identity, ready);

        Assert.Equal(5, RecordBatchHeader.Read(Assert.Single(ready[Leader]).Batch.Bytes.Span).ProducerEpoch);
    }

    [Theory]
    [InlineData("retry")]
    [InlineData("new leader")]
    [InlineData("split")]
    [InlineData("invalid record")]
    public void A_batch_that_returns_to_its_queue_after_an_abort_fails_without_the_sender(string response)
    {
        BatchQueues queues = new(ClientOptions.For("localhost:9092"), new() { Linger = TimeSpan.Zero }, new(1000));
        TaskCompletionSource<RecordPosition>[] acks = [OutgoingRecord.NewAck(), OutgoingRecord.NewAck()];
        Array.ForEach(acks, ack => queues.Append(new("t", 0), new OutgoingRecord { Topic = "t", Ack = ack }, 0));
        Dictionary<BrokerId, List<SentBatch>> ready = [];
        queues.Collect(Cluster, () => new(new(1), 0), ready);
        PartitionQueue queue = Assert.Single(ready[Leader]).Queue;
        queues.Abort(new(ErrorCode.RequestTimedOut, "closed"));

        if (response == "split")
            queues.Split(queue);
        else if (response == "invalid record")
            queues.FailRecords(queue, ErrorCode.InvalidRecord, [new(0, "invalid")]);
        else
            queues.Requeue(queue, atOnce: response == "new leader");

        Assert.All(acks, ack => Assert.True(ack.Task.IsFaulted));
    }

    /// <summary>Stands still, and runs another thread's work when it is next read.</summary>
    private sealed class PreemptedClock : TimeProvider
    {
        public Action? Meanwhile { get; set; }

        public long Now { get; set; }

        public override long GetTimestamp()
        {
            Action? work = Meanwhile;
            Meanwhile = null;
            work?.Invoke();
            return Now;
        }
    }
}
