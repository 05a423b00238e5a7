using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Timing;
using Broker.Storage;
using Microsoft.Extensions.Time.Testing;

namespace Broker.Server.Tests.Partitions;

/// <summary>A partition over a group that the test owns, with a clock that the test moves.</summary>
internal sealed class PartitionBench : IDisposable
{
    public static readonly ProducerId Producer = new(7);

    private readonly DiskReads _diskReads = new(new ThreadScheduler(), 1);
    private readonly Deadlines _deadlines;
    private readonly ITransactionVerifier? _verifier;
    private readonly ResourceLimits? _limits;
    private readonly IRemoteReads? _remote;

    public PartitionBench(int minInSync = 1)
        : this(TopicSettings.Default with { MinInSyncReplicas = minInSync })
    {
    }

    /// <param name="verifier">Answers what a leader asks of transactions; null: there are none.</param>
    public PartitionBench(
        TopicSettings settings, ITransactionVerifier? verifier = null, ResourceLimits? limits = null,
        IRemoteReads? remote = null)
    {
        _remote = remote;
        _limits = limits;
        _verifier = verifier;
        _deadlines = new Deadlines(Time);
        Settings = settings;
        Partition = Make();
        Group.Serve(Partition);
    }

    public FakeTimeProvider Time { get; } = new();

    public ScriptedGroup Group { get; } = new();

    public Partition Partition { get; private set; }

    /// <summary>Too few replicas can be reached for a leader.</summary>
    public bool HasLostMajority { get; set; }

    public ClusterImage Image { get; set; } = ClusterImage.Empty;

    private TopicSettings Settings { get; }

    /// <summary>Another process has the partition now; it begins with what the checkpoint says.</summary>
    public void RestartFrom(byte[] checkpoint)
    {
        Partition = Make();
        ((IReplicaStateMachine)Partition).Restore(checkpoint);
        Group.Serve(Partition);
        Group.Become(Group.Status);
    }

    /// <summary>A batch of so many records; of an idempotent producer if it has a sequence.</summary>
    public Task<ProduceOutcome> Produce(
        short acks = -1, int sequence = -1, int records = 1, short epoch = 0, int seconds = 30)
    {
        using var builder = new RecordBatchBuilder();
        for (int i = 0; i < records; i++)
            builder.Append(1000 + i, null, "value"u8.ToArray());
        return SendAsync(sequence < 0 ? builder.Build() : builder.Build(Producer, epoch, sequence), acks, seconds);
    }

    /// <summary>A batch as it is.</summary>
    public Task<ProduceOutcome> SendAsync(
        ReadOnlyMemory<byte> batch, short acks = -1, int seconds = 30, string? transactionalId = null,
        bool isRedrive = false)
    {
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + batch.Length);
        batch.Span.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        var request = new ProduceBatch(buffer, EntryFrame.HeaderSize, batch.Length, Exclusive: true)
        {
            TransactionalId = transactionalId,
            IsOwnRedrive = isRedrive,
        };
        return AnswerAsync(request, acks, _deadlines.After(TimeSpan.FromSeconds(seconds)));
    }

    /// <summary>The same, taken into the log and committed.</summary>
    public async Task<ProduceOutcome> StoreAsync(short acks = -1, int sequence = -1, int records = 1, short epoch = 0)
    {
        Task<ProduceOutcome> answer = Produce(acks, sequence, records, epoch);
        Group.TakeProposals();
        Group.CommitAll();
        return await answer;
    }

    /// <summary>What a consumer sees: the outcome, and how many bytes.</summary>
    public async Task<(FetchOutcome Outcome, long Bytes)> FetchAsync(
        long offset, int currentEpoch = -1, bool readCommitted = false, bool isNear = false, bool stays = false)
    {
        using var slices = new LogSlices();
        var position = new FetchPosition(new Offset(offset), new Term(currentEpoch), new Term(-1), readCommitted)
        {
            IsNear = isNear,
            Stays = stays,
        };
        FetchOutcome outcome = await Partition.ReadAsync(position, 1 << 20, atLeastOne: true, slices);
        return (outcome, slices.Bytes);
    }

    /// <summary>Completes when the batches queued so far are proposed or rejected.</summary>
    public Task DrainDecompressionAsync() => _diskReads.RunInOrderAsync(0, () => true);

    /// <summary>Occupies the decompression loop until the task completes. Returns once the loop is occupied.</summary>
    public Task BlockDecompressionAsync(Task until)
    {
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = _diskReads.RunAsync(() => blocked.TrySetResult() && until.Wait(Timeout.Infinite));
        return blocked.Task;
    }

    public void Dispose()
    {
        Group.Dispose();
        _diskReads.Dispose();
        _deadlines.Dispose();
    }

    private Partition Make() => new(
        ScriptedGroup.Id,
        Settings,
        new PartitionResources
        {
            Proposals = new ProduceProposalPool(_deadlines),
            DiskReads = _diskReads,
            Decompression = _limits is null ? null : _diskReads,
            Limits = _limits ?? ResourceLimits.Unlimited,
            HasLostMajority = _ => HasLostMajority,
            RemoteReads = _remote,
            Verifier = _verifier,
            Image = () => Image,
            Time = Time,
        },
        _ => { });

    private async Task<ProduceOutcome> AnswerAsync(ProduceBatch request, short acks, long deadline)
    {
        try
        {
            return await Partition.ProduceAsync(request, acks, deadline);
        }
        finally
        {
            request.Buffer.Release();
        }
    }
}
