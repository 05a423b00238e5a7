using System.Collections.Frozen;
using Broker.Client.Metadata;
using Broker.Client.Producing;
using Broker.Model;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Producing;

public sealed class BatchQueuesTests
{
    [Fact]
    public void A_transaction_that_begins_while_the_sender_is_preempted_gets_its_own_epoch()
    {
        var clock = new PreemptedClock();
        var queues = new BatchQueues(
            ClientOptions.For("localhost:9092") with { Clock = clock },
            new ProducerOptions { TransactionalId = "id", Linger = TimeSpan.Zero },
            new BufferBudget(1000));
        var leader = new BrokerId(1);
        var topic = new TopicSnapshot("t", default, [new PartitionLeader(leader, new Term(1))]);
        var cluster = new ClusterSnapshot(
            new Dictionary<BrokerId, HostAndPort> { [leader] = new("localhost", 9092) }.ToFrozenDictionary(),
            new Dictionary<string, TopicSnapshot> { ["t"] = topic }.ToFrozenDictionary(),
            leader,
            DateTimeOffset.UnixEpoch);
        var identity = new ProducerIdentity(new ProducerId(1), 4);
        clock.Meanwhile = () =>
        {
            identity = identity with { Epoch = 5 };
            queues.Append(new TopicPartition("t", 0), new OutgoingRecord { Topic = "t", Value = new byte[10] }, 20);
        };

        Dictionary<BrokerId, List<SentBatch>> ready = [];
        queues.Collect(cluster, () => identity, ready);

        Assert.Equal(5, RecordBatchHeader.Read(Assert.Single(ready[leader]).Batch.Bytes.Span).ProducerEpoch);
    }

    /// <summary>Stands still, and runs another thread's work when it is next read.</summary>
    private sealed class PreemptedClock : TimeProvider
    {
        public Action? Meanwhile { get; set; }

        public override long GetTimestamp()
        {
            Action? work = Meanwhile;
            Meanwhile = null;
            work?.Invoke();
            return 0;
        }
    }
}
