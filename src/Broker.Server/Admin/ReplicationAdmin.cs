using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Balancing;
using Broker.Protocol;
using Broker.Protocol.Admin.Replicas;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Changes a topic's replication factor through reassignments, and reports them. Thread-safe.</summary>
internal sealed class ReplicationAdmin(
    IClusterView cluster, ReassignmentService reassignments, IBrokerProbe probe, LiveOptions options,
    Authorizer authorizer, AuditLog audit)
{
    public async Task<ReplicationChange> SetAsync(CallContext call, SetReplicationRequest request)
    {
        (string name, int factor, bool validateOnly) = request;
        await AuthorizeAsync(call, name, validateOnly ? AclOperation.Describe : AclOperation.Alter);
        if (factor < 1)
            throw new AdminException(ErrorCode.InvalidReplicationFactor, "the replication factor must be at least 1");

        // The image is read after the survey, which may take seconds.
        IReadOnlyDictionary<BrokerId, RoomReport> disks = await SurveyAsync(call);
        ClusterImage image = cluster.Image;
        TopicImage topic = Find(image, name);
        List<PlannedMove> moves = Plan(image, topic, factor, disks);
        ReassignmentWish[] targets =
            [.. moves.Select(move => new ReassignmentWish(name, move.Partition.Partition, [.. move.To])
            {
                Pin = PinChange.Keep,
            })];
        TopicDefaults defaults = options.At(image).Topics.Defaults;
        Refusal? refusal = targets.Select(each => ReassignmentPlanner.Reassign(image, each, defaults, out _))
            .FirstOrDefault(each => each is not null);
        if (!validateOnly)
        {
            if (refusal is not null)
                throw new AdminException(refusal);
            await StartAsync(call, targets is [] ? Confirmation(image, topic, factor) : targets);
            audit.Changed(call, ReplicationOperations.Set.Name, $"{Resource.Topic(name)}", $"factor={factor}");
        }

        return new(
            moves.ConvertAll(move =>
                new ReplicaChange(move.Partition.Partition, IdsOf(move.From), IdsOf(move.To), move.Bytes, move.Bytes)),
            refusal?.Message);
    }

    public async Task<ReplicationChange> DescribeAsync(CallContext call, DescribeReplicationRequest request)
    {
        TopicImage topic = await AuthorizeAsync(call, request.Topic, AclOperation.Describe);
        if (topic.Partitions.All(each => each.Reassignment is null))
            return new([]);

        IReadOnlyDictionary<BrokerId, RoomReport> disks = await SurveyAsync(call);
        List<ReplicaChange> moves = [];
        for (int index = 0; index < topic.Partitions.Count; index++)
        {
            if (topic.Partitions[index] is not { Reassignment: not null } partition)
                continue;
            PartitionId id = new(topic.Id, index);
            long size = partition.Replicas.Max(SizeOn);
            long left = partition.Adding.Except(partition.InSync).Sum(broker => size - SizeOn(broker));
            moves.Add(new(
                index, IdsOf(partition.Original), IdsOf(partition.Target), size * partition.Adding.Length, left));

            long SizeOn(BrokerId broker) => disks.GetValueOrDefault(broker)?.Replicas.GetValueOrDefault(id) ?? 0;
        }

        return new(moves);
    }

    /// <summary>A request that moves nothing, but records that a default's low factor is now the user's.</summary>
    private static ReassignmentWish[] Confirmation(ClusterImage image, TopicImage topic, int factor) =>
        factor < DefaultReplication.SafeFactor && !InternalTopics.IsInternal(topic.Name)
        && DefaultReplication.Caused(image, topic, factor)
            ? [new(topic.Name, 0, topic.Partitions[0].Target) { Pin = PinChange.Keep }]
            : [];

    private static int[] IdsOf(IEnumerable<BrokerId> brokers) => [.. brokers.Select(each => each.Value)];

    private static TopicImage Find(ClusterImage image, string name) => image.FindTopic(name)
        ?? throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"Topic '{name}' does not exist.");

    private List<PlannedMove> Plan(
        ClusterImage image, TopicImage topic, int factor, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        for (int index = 0; index < topic.Partitions.Count; index++)
        {
            if (topic.Partitions[index] is { Reassignment: not null } moving && moving.Target.Length != factor)
            {
                throw new AdminException(
                    ErrorCode.ReassignmentInProgress,
                    $"{topic.Name}/{index} is being reassigned, so nothing was changed: wait for it "
                    + "(`broker cluster reassignments --watch`), or cancel it");
            }
        }

        ReplicaLayout layout = new ImageLayout(image, disks) { Limits = options.At(image).Balancer.Limits }
            .Build(_ => false, image.IsInMaintenance);
        return ReplicationFactorPlan.Run(layout, topic.Name, factor, FaultOf) is { } obstacle
            ? throw new AdminException(ErrorCode.InvalidReplicationFactor, obstacle)
            : [.. layout.Moves().OrderBy(move => move.Partition.Partition)];

        int FaultOf(int partition, BrokerId replica) => !cluster.IsAlive(replica) ? 3
            : !topic.Partitions[partition].InSync.Contains(replica) ? 2
            : !image.TakesReplicas(replica) ? 1
            : 0;
    }

    private async Task StartAsync(CallContext call, ReassignmentWish[] targets)
    {
        var (error, results) = await reassignments.AlterAsync(call, targets, allowFactorChange: true);
        AdminException.ThrowIfFailed(error);
        foreach (ChangeResult result in results)
            AdminException.ThrowIfFailed(result);
    }

    private async Task<TopicImage> AuthorizeAsync(CallContext call, string topic, AclOperation onCluster)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, onCluster, Resource.Cluster));
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Topic(topic)));
        return Find(await cluster.CatchUpAsync(call), topic);
    }

    private async Task<IReadOnlyDictionary<BrokerId, RoomReport>> SurveyAsync(CallContext call)
    {
        ClusterImage image = cluster.Image;
        DiskSurvey survey = await probe.AskDisksAsync(image.Brokers.Keys.Where(image.IsAlive), call.Cancellation);

        // The last response arrives on a peer connection's reader, which must not wait for a plan.
        await Task.Yield();
        return survey.Reports;
    }
}
