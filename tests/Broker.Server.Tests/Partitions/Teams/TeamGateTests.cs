using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Teams;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Partitions.Teams;

public sealed class TeamGateTests : IDisposable
{
    private readonly FakeCluster _cluster = new();
    private PartitionBench _bench = new();

    public TeamGateTests() => _bench.Group.Lead(term: 1);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task At_the_limit_a_retry_succeeds_and_a_new_batch_waits_for_a_higher_limit()
    {
        Limit(1);
        await _bench.StoreAsync(sequence: 0);

        ProduceOutcome refused = await _bench.StoreAsync(sequence: 1);
        ProduceOutcome retried = await _bench.StoreAsync(sequence: 0);

        Assert.Equal(PartitionFault.OverBudget, refused.Fault);
        Assert.Contains("--max-bytes", refused.Message);
        Assert.Equal((PartitionFault.None, Offset.Zero), (retried.Fault, retried.BaseOffset));
        Limit(1000);
        Assert.Equal(new Offset(1), (await _bench.StoreAsync(sequence: 1)).BaseOffset);
    }

    [Fact]
    public async Task A_leader_that_may_be_deposed_does_not_call_a_batch_refused()
    {
        Limit(0);
        _bench.Group.IsCutOff = true;

        Assert.Equal(PartitionFault.NotLeader, (await _bench.StoreAsync(sequence: 0)).Fault);
    }

    [Fact]
    public async Task A_queue_takes_a_bounded_amount_of_redriven_letters_at_the_limit()
    {
        _bench.Dispose();
        _bench = new(_cluster.AddTopic("jobs", 1, (QueueConfigs.IsQueue, "true")).Settings);
        _bench.Partition.Queue = new(QueueKind.Native);
        _bench.Group.Lead(term: 1);
        Limit(0);

        Assert.Equal(PartitionFault.None, await RedriveAsync());
        Assert.Equal(PartitionFault.None, await RedriveAsync());
        Assert.Equal(PartitionFault.OverBudget, await RedriveAsync());

        async Task<PartitionFault> RedriveAsync()
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(1000, null, new byte[600_000]);
            Task<ProduceOutcome> outcome = _bench.SendAsync(builder.Build(), isRedrive: true);
            _bench.Group.TakeProposals();
            _bench.Group.CommitAll();
            return (await outcome).Fault;
        }
    }

    [Fact]
    public async Task A_compacted_topic_takes_a_bounded_amount_of_tombstones_at_the_limit()
    {
        _bench.Dispose();
        _bench = new(_cluster.AddTopic("table", 1, ("cleanup.policy", "compact")).Settings);
        _bench.Group.Lead(term: 1);
        Limit(0);

        Assert.Equal(PartitionFault.OverBudget, await WriteAsync(hasValue: true));
        Assert.Equal(PartitionFault.None, await WriteAsync(hasValue: false));
        Assert.Equal(PartitionFault.None, await WriteAsync(hasValue: false));
        Assert.Equal(PartitionFault.OverBudget, await WriteAsync(hasValue: false));

        async Task<PartitionFault> WriteAsync(bool hasValue)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(1000, new byte[600_000], null);
            if (hasValue)
                builder.Append(1000, new byte[1], new byte[1]);
            Task<ProduceOutcome> outcome = _bench.SendAsync(builder.Build());
            _bench.Group.TakeProposals();
            _bench.Group.CommitAll();
            return (await outcome).Fault;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_admitted_batch_allocates_nothing(bool hasLimit)
    {
        if (hasLimit)
            Limit(long.MaxValue);
        Allocated();

        Assert.Equal(0, Allocated());

        long Allocated()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            TeamGate gate = _bench.Partition.Teams;
            gate.Admit(100, gate.KindOf(default, default));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    // The bench's topic has an empty name.
    private void Limit(long bytes)
    {
        _cluster.Apply(new TeamSet(new("", MaxBytes: bytes)));
        _bench.Image = _cluster.Image;
    }
}
