using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Reconciliation;
using Broker.Server.Tests.Partitions;
using Broker.Server.Tests.Transactions;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Verifying;
using Xunit;

namespace Broker.Server.Tests.Handlers.Transactions;

/// <summary>All handlers of a broker that coordinates transactions and groups; the test owns their logs.</summary>
internal sealed class TransactionHandlerBench : IDisposable
{
    public const string Id = "transfers";

    private readonly HandlerBench _bench;
    private readonly DiskReads _diskReads = new(new ThreadScheduler(), 1);
    private readonly ScriptedGroup[] _logs = [new(), new()];

    public TransactionHandlerBench(params string[] arguments)
    {
        _bench = new(["--offset.metadata.max.bytes=10", .. arguments]);
        _bench.Cluster.AddTopic("accounts", 2);
        string[] topics = [InternalTopics.TransactionState, InternalTopics.ConsumerOffsets];
        for (int i = 0; i < topics.Length; i++)
            Serve(topics[i], _logs[i]);
    }

    public HandlerBench Handlers => _bench;

    public FakeMarkers Markers => _bench.Markers;

    public ScriptedGroup Transactions => _logs[0];

    public TransactionStatus? Status =>
        _bench.Services.Transactions.Find(Id, out TransactionCoordinator? coordinator) == ErrorCode.None
            ? coordinator!.Find(Id).State?.Status
            : null;

    private Offset[] Ends => [.. _logs.Select(log => log.NextOffset)];

    /// <summary>What comes of a request once all that it wants written is committed.</summary>
    public async Task<TResponse> AskAsync<TResponse>(IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        Task<TResponse> answer = _bench.AskAsync(request, version);
        while (!answer.IsCompleted)
        {
            Commit();
            await Task.Yield();
        }

        return await answer;
    }

    public void Commit()
    {
        foreach (ScriptedGroup log in _logs)
        {
            log.TakeProposals();
            log.CommitAll();
        }
    }

    /// <summary>Answered with this, and nothing was written anywhere.</summary>
    public async Task RefusesAsync(ErrorCode expected, Func<Task<ErrorCode>> ask)
    {
        Offset[] before = Ends;
        Assert.Equal(expected, await ask());
        Assert.Equal(before, Ends);
    }

    public async Task<(ProducerId Producer, short Epoch)> InitAsync()
    {
        InitProducerIdResponse given = await AskAsync(
            new InitProducerIdRequest { TransactionalId = Id, TransactionTimeoutMs = 60_000 }, 4);
        Assert.Equal(ErrorCode.None, given.ErrorCode);
        return (given.ProducerId, given.ProducerEpoch);
    }

    public async Task<ErrorCode> AddAsync(
        ProducerId producer, short epoch, string topic = "accounts", int partition = 0, short version = 3)
    {
        var request = new AddPartitionsToTxnRequest
        {
            TransactionalId = Id,
            ProducerId = producer,
            ProducerEpoch = epoch,
        };
        AddPartitionsToTxnRequest.AddPartitionsToTxnTopic wanted = request.Topics.Add();
        wanted.Name = topic;
        wanted.Partitions.Add(partition);
        return (await AskAsync(request, version)).Results[0].Results[0].PartitionErrorCode;
    }

    public async Task<ErrorCode> AddOffsetsAsync(
        ProducerId producer, short epoch, string group = "tellers", short version = 3) =>
        (await AskAsync(
            new AddOffsetsToTxnRequest
            {
                TransactionalId = Id,
                ProducerId = producer,
                ProducerEpoch = epoch,
                GroupId = group,
            },
            version)).ErrorCode;

    public Task<EndTxnResponse> EndAsync(ProducerId producer, short epoch, bool commit, short version = 3) => AskAsync(
        new EndTxnRequest
        {
            TransactionalId = Id,
            ProducerId = producer,
            ProducerEpoch = epoch,
            Committed = commit,
        },
        version);

    /// <summary>
    /// Every partition has its marker. Also waits for the record of the completion, which a timer writes later, so that
    /// it cannot appear during a request that must write nothing.
    /// </summary>
    public async Task CompleteAsync()
    {
        await Eventually.HoldsAsync(() => Markers.Waiting == 1);
        Offset before = Transactions.NextOffset;
        Markers.Answer([.. Enumerable.Repeat(EndOutcome.Ended, Markers.Wishes.Count)]);
        await Eventually.HoldsAsync(() =>
        {
            Commit();
            return Status is TransactionStatus.CompleteCommit or TransactionStatus.CompleteAbort
                && Transactions.NextOffset > before;
        });
    }

    public void Dispose()
    {
        _bench.Dispose();
        foreach (ScriptedGroup log in _logs)
            log.Dispose();
        _diskReads.Dispose();
    }

    private void Serve(string topic, ScriptedGroup log)
    {
        var id = new PartitionId(_bench.Cluster.AddTopic(topic, 1).Id, 0);
        var partition = new Partition(
            id,
            TopicSettings.Default,
            new PartitionResources
            {
                Proposals = new ProduceProposalPool(_bench.Deadlines),
                DiskReads = _diskReads,
                HasLostMajority = _ => false,
                Verifier = new TransactionVerifier(
                    _bench.Cluster, null!, ask => _bench.Services.Transactions.VerifyAsync(ask)),
                Time = TimeProvider.System,
            },
            _ => { });
        var assignment = new ReplicaAssignment(id, topic, [new BrokerId(1)], true, TopicSettings.Default, false);
        IReplicaStateMachine machine = topic == InternalTopics.TransactionState
            ? _bench.Services.Transactions.MachineOf(assignment, partition)
            : _bench.Services.Groups.MachineOf(assignment, partition);
        log.Serve(partition, machine);
        log.Lead(5);
    }
}
