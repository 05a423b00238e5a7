using Broker.Client.Producing;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Producing;

public sealed class PipeliningTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 1)]
    public void The_window_counts_from_the_oldest_unacknowledged_batch(bool idempotent, int size)
    {
        PartitionQueue queue = AfterFirstBatch(idempotent);

        List<ProducerBatch> sent = TakeAll(queue);
        Assert.Equal(size, sent.Count);
        sent[1..].ForEach(queue.Acknowledge);
        Assert.Empty(TakeAll(queue));
        if (!queue.TryRetryPipelined(sent[0]))
            queue.Requeue(0);
        Assert.Equal([sent[0]], TakeAll(queue));
    }

    [Fact]
    public void The_first_batch_to_a_new_leader_goes_alone() => Assert.Single(TakeAll(AfterFirstBatch(), epoch: 1));

    [Fact]
    public void After_a_delivery_timeout_only_batches_that_no_log_can_have_get_new_sequences()
    {
        PartitionQueue queue = AfterFirstBatch();
        List<ProducerBatch> sent = TakeAll(queue);
        sent[..3].ForEach(batch => batch.MayBeWritten = true);
        sent.ForEach(batch => queue.TryRetryPipelined(batch));

        queue.AbandonIdentity(queue.TakeExpired(long.MaxValue)!);

        foreach ((long, int) expected in ((long, int)[])[(1, 2), (1, 3), (2, 0), (2, 1)])
        {
            List<ProducerBatch> next = TakeAll(queue, producer: 2);
            RecordBatchHeader header = RecordBatchHeader.Read(next[0].Bytes.Span);
            Assert.Equal(expected, (header.ProducerId.Value, header.BaseSequence));
            Assert.Equal(expected == (2, 1) ? 5 : 1, next.Count);
            queue.Acknowledge(next[0]);
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    [InlineData(5, true)]
    public async Task Every_result_is_true_and_the_log_is_in_order_without_duplicates(int seed, bool hasFinalErrors)
    {
        await using ScriptedBroker broker = new() { Topics = { ["t"] = 1 } };
        LeaderModel leader = new(new Random(seed), hasFinalErrors);
        int producers = 0;
        broker.On<InitProducerIdRequest>(
            ApiKey.InitProducerId, _ => new InitProducerIdResponse { ProducerId = new(++producers) });
        broker.On<ProduceRequest>(ApiKey.Produce, leader.Handle);
        TimeSpan brief = TimeSpan.FromMilliseconds(1);
        await using BrokerClient client = await BrokerClient.ConnectAsync(
            new() { BootstrapServers = [broker.Address], RetryBackoff = brief, RetryBackoffMax = brief }, Token);
        await using var producer = client.CreateProducer<string, int>(new() { BatchBytes = 160 });

        var sends = Enumerable.Range(0, 3000).Select(value => producer.SendAsync("t", null, value, Token)).ToArray();
        await ((Task)Task.WhenAll(sends)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.True(leader.Gaps > 0, "no batch followed one that failed");
        Assert.Distinct(leader.Log);
        long last = -1;
        foreach ((int value, var send) in sends.Index())
        {
            if (send.Exception?.InnerException is { } error)
            {
                Assert.True(hasFinalErrors, $"{error}");
                Assert.True(((RequestException)error).MayHaveBeenWritten || !leader.Log.Contains(value));
                continue;
            }

            long offset = (await send).Offset.Value;
            Assert.True(offset > last && leader.Log[(int)offset] == value, $"{value} at {offset}, after {last}");
            last = offset;
        }

        Assert.InRange(sends.Count(send => send.IsCompletedSuccessfully), sends.Length / 2, sends.Length);
    }

    private static PartitionQueue AfterFirstBatch(bool idempotent = true)
    {
        PartitionQueue queue = new(new("t", 0), new() { BatchBytes = 1, Idempotent = idempotent });
        for (int i = 0; i < 20; i++)
            queue.Append(new OutgoingRecord { Topic = "t", Value = new byte[1] }, 10, 0);
        queue.Acknowledge(Assert.Single(TakeAll(queue)));
        return queue;
    }

    private static List<ProducerBatch> TakeAll(PartitionQueue queue, int producer = 1, int epoch = 0)
    {
        List<ProducerBatch> taken = [];
        while (queue.ReadyAt(0, false, new(epoch)) is not null)
            taken.Add(queue.Take(new(new(producer), 0), new(epoch)));
        return taken;
    }

    /// <summary>Checks sequences as Kafka does, and loses, delays or refuses requests and responses.</summary>
    private sealed class LeaderModel(Random random, bool hasFinalErrors)
    {
        private readonly Dictionary<ProducerId, List<(int Sequence, int Count, long Offset)>> _stored = [];
        private readonly List<(RecordBatchHeader Header, List<int> Values)> _delayed = [];

        public List<int> Log { get; } = [];

        public int Gaps { get; private set; }

        public ProduceResponse Handle(ProduceRequest request)
        {
            using RecordBatchReader reader = new();
            reader.Open(request.TopicData[0].PartitionData[0].Records.Memory);
            List<int> values = [];
            while (reader.TryRead(out RecordView record))
                values.Add(Serdes.Int32.Deserialize(record.Value));
            ProduceResponse response = new();
            response.Responses.Add().Name = "t";
            var result = response.Responses[0].PartitionResponses.Add();
            int invalid = hasFinalErrors ? values.FindIndex(value => value % 101 == 100) : -1;
            result.RecordErrors.Add().BatchIndex = invalid;
            lock (Log)
                (result.ErrorCode, result.BaseOffset) = Decide(reader.Header, values, isValid: invalid < 0);
            return response;
        }

        private (ErrorCode, long) Decide(RecordBatchHeader header, List<int> values, bool isValid)
        {
            if (_delayed.Count > 0 && random.Next(3) == 0)
            {
                Append(_delayed[0].Header, _delayed[0].Values);
                _delayed.RemoveAt(0);
            }

            if (!isValid)
                return (ErrorCode.InvalidRecord, -1);
            int fault = random.Next(60);
            if (fault is 0 or 1)
                Append(header, values);
            if (fault is 2 or 3)
                _delayed.Add((header, values));
            return fault switch
            {
                0 or 2 => throw new IOException("the connection is lost"),
                1 or 3 or 4 => (ErrorCode.RequestTimedOut, -1),
                5 or 6 when hasFinalErrors => (ErrorCode.PolicyViolation, -1),
                7 or 8 when hasFinalErrors => (ErrorCode.MessageTooLarge, -1),
                _ => Append(header, values),
            };
        }

        private (ErrorCode, long) Append(RecordBatchHeader header, List<int> values)
        {
            _stored.TryAdd(header.ProducerId, []);
            var stored = _stored[header.ProducerId];
            foreach ((int sequence, int count, long offset) in stored.TakeLast(5))
            {
                if (sequence == header.BaseSequence && count == values.Count)
                    return (ErrorCode.None, offset);
            }

            if (stored is [.., var previous] && header.BaseSequence != previous.Sequence + previous.Count)
            {
                Gaps++;
                return (ErrorCode.OutOfOrderSequenceNumber, -1);
            }

            stored.Add((header.BaseSequence, values.Count, Log.Count));
            Log.AddRange(values);
            return (ErrorCode.None, stored[^1].Offset);
        }
    }
}
