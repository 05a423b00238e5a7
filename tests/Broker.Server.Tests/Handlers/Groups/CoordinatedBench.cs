using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Reconciliation;
using Broker.Server.Tests.Partitions;

namespace Broker.Server.Tests.Handlers.Groups;

/// <summary>All handlers, and a topic <c>orders</c>, over a coordinator of groups whose log the test owns.</summary>
internal sealed class CoordinatedBench : IDisposable
{
    private readonly DiskReads _diskReads = new(new ThreadScheduler(), 1);

    public CoordinatedBench(params string[] arguments)
        : this(TimeProvider.System, arguments)
    {
    }

    public CoordinatedBench(TimeProvider time, params string[] arguments)
    {
        Handlers = new HandlerBench(FeatureLevel.Newest, time, arguments);
        Handlers.Cluster.AddTopic("orders", 2);
        var id = new PartitionId(Handlers.Cluster.AddTopic(InternalTopics.ConsumerOffsets, 1).Id, 0);
        var partition = new Partition(
            id,
            TopicSettings.Default,
            new PartitionResources
            {
                Proposals = new ProduceProposalPool(Handlers.Deadlines),
                DiskReads = _diskReads,
                HasLostMajority = _ => false,
                Time = TimeProvider.System,
            },
            _ => { });
        var assignment = new ReplicaAssignment(
            id, InternalTopics.ConsumerOffsets, [new BrokerId(1)], true, TopicSettings.Default, false);
        Log.Serve(partition, Handlers.Services.Groups.MachineOf(assignment, partition));
    }

    public HandlerBench Handlers { get; }

    public ScriptedGroup Log { get; } = new();

    /// <summary>What the request proposes is taken into the log and committed.</summary>
    public async Task<TResponse> AskAsync<TResponse>(IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        Task<TResponse> answer = Handlers.AskAsync(request, version);
        while (!answer.IsCompleted)
        {
            Log.TakeProposals();
            Log.CommitAll();
            await Task.Yield();
        }

        return await answer;
    }

    public void Dispose()
    {
        Handlers.Dispose();
        Log.Dispose();
        _diskReads.Dispose();
    }
}
