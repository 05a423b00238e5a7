using Broker.Interleaving;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Tests.Network;
using Broker.Server.Tests.Partitions;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Tests.Threads;

/// <summary>A partition's leader inside an interleaving scenario, with a thread that runs its group's loop.</summary>
internal sealed class LeaderBench
{
    private readonly Run _run;

    public LeaderBench(Run run, ITransactionVerifier? verifier = null)
    {
        _run = run;
        Deadlines = new Deadlines(run.Time, queues: 2);
        Proposals = new ProduceProposalPool(Deadlines);
        var resources = new PartitionResources
        {
            Proposals = Proposals,
            DiskReads = Reads,
            HasLostMajority = _ => true,
            Verifier = verifier,
            Time = run.Time,
        };
        Partition = new Partition(ScriptedGroup.Id, TopicSettings.Default, resources, _ => { });
    }

    public static BrokerOptions Options { get; } = TestOptions.With();

    public static TimeSpan Timeout => TimeSpan.FromSeconds(5);

    public DiskReads Reads { get; } = new(new ThreadScheduler(), 1);

    public ScriptedGroup Group { get; } = new();

    public Deadlines Deadlines { get; }

    public ProduceProposalPool Proposals { get; }

    public Partition Partition { get; }

    public LeaderBench Lead(IReplicaStateMachine? machine = null)
    {
        Group.Serve(Partition, machine);
        Group.Lead(1);
        return this;
    }

    /// <summary>Commits proposals on this thread until the task has completed and none is left.</summary>
    public T CommitUntil<T>(T task)
        where T : Task
    {
        while (!task.IsCompleted || Group.HasProposals)
        {
            _run.WaitUntil(() => task.IsCompleted || Group.HasProposals);
            Group.TakeProposals();
            Group.CommitAll();
        }

        return task;
    }

    /// <summary>Produces one record, in a transaction if it has a sequence number.</summary>
    public async Task<ProduceOutcome> ProduceAsync(int? sequence = null)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(_run.Time.GetUtcNow().ToUnixTimeMilliseconds(), null, "value"u8.ToArray());
        ReadOnlyMemory<byte> bytes =
            sequence is { } first ? builder.Build(new ProducerId(7), 0, first, true) : builder.Build();
        SharedBuffer buffer = SharedBuffer.Rent(bytes.Length);
        bytes.CopyTo(buffer.Memory);
        var batch = new ProduceBatch(buffer, 0, bytes.Length, Exclusive: false) { TransactionalId = "id" };
        ProduceOutcome outcome = await Partition.ProduceAsync(batch, -1, Deadlines.After(Timeout));
        buffer.Release();
        return outcome;
    }

    public async Task<(PartitionFault Fault, long Bytes)> FetchAsync(long offset)
    {
        using var slices = new LogSlices();
        var position = new FetchPosition(new Offset(offset), new Term(-1), new Term(-1), ReadCommitted: false);
        return ((await Partition.ReadAsync(position, 1 << 20, atLeastOne: true, slices)).Fault, slices.Bytes);
    }
}
