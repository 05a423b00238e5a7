using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Client.Kafka;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Replicas;
using Broker.Protocol.Messages;
using Report = Broker.Protocol.Messages.ListPartitionReassignmentsResponse.BalancerReport;

namespace Broker.Client.Moving;

/// <summary>
/// Observes and controls the cluster's balancer, and maintenance mode. Thread-safe. A method throws
/// <see cref="RequestException"/> if the cluster rejects it, with <see cref="ErrorCode.UnsupportedVersion"/> if the
/// cluster is Apache Kafka, and <see cref="UnreachableException"/> if no broker responds.
/// </summary>
internal sealed class BalancerClient
{
    private const sbyte KeepPin = 1;
    private const sbyte Unpin = 2;

    private readonly BrokerClient _client;
    private readonly AdminClient _admin;
    private readonly BrokerConfigClient _configs;

    internal BalancerClient(BrokerClient client, AdminClient admin, BrokerConfigClient configs) =>
        (_client, _admin, _configs) = (client, admin, configs);

    /// <summary>Returns the state, the brokers' loads and the moves. Needs Describe on the cluster.</summary>
    public Task<BalancerStatus> DescribeAsync(CancellationToken token = default) => QueryAsync(false, token);

    /// <summary>
    /// Like <see cref="DescribeAsync"/>, but with the moves of a new plan, even while the balancer is disabled or
    /// paused. Changes nothing.
    /// </summary>
    public Task<BalancerStatus> PreviewAsync(CancellationToken token = default) => QueryAsync(true, token);

    /// <summary>
    /// Pauses the balancer. No move starts after this returns; running ones finish. Needs AlterConfigs on the cluster.
    /// </summary>
    public Task PauseAsync(CancellationToken token = default) => SetAsync(null, "balancer.paused", true, token);

    /// <summary>Resumes a paused balancer. Needs AlterConfigs on the cluster.</summary>
    public Task ResumeAsync(CancellationToken token = default) => SetAsync(null, "balancer.paused", false, token);

    /// <summary>Enables or disables the balancer, overriding the brokers' static configuration.</summary>
    public Task SetEnabledAsync(bool isEnabled, CancellationToken token = default) =>
        SetAsync(null, "balancer.enable", isEnabled, token);

    /// <summary>
    /// Starts or ends maintenance mode, and returns when that is committed. The broker then transfers its leaderships,
    /// and keeps its replicas and its metadata vote however long it is down.
    /// </summary>
    public Task SetMaintenanceAsync(BrokerId broker, bool isInMaintenance, CancellationToken token = default) =>
        isInMaintenance
            ? SetAsync(broker, "broker.maintenance", true, token)
            : _configs.AlterAsync(broker, new Dictionary<string, string?>(), ["broker.maintenance"], token);

    /// <summary>
    /// Starts a move of a computed plan. Unlike <see cref="IAdminClient.ReassignAsync"/>, it does not pin the
    /// partition, and changes the replication factor only with <see cref="ReplicaMove.AllowsFactorChange"/>.
    /// </summary>
    public Task MoveAsync(ReplicaMove move, CancellationToken token = default) =>
        _admin.ReassignAsync(move.Topic, [move.Partition], move.Replicas, KeepPin, move.AllowsFactorChange, token);

    /// <summary>
    /// Starts the reassignments that give all partitions of a topic this number of replicas, and returns them. It is
    /// safe to repeat. Needs Alter on the cluster, or Describe for a dry run. Also works with Apache Kafka.
    /// </summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="factor">At least 1.</param>
    /// <param name="validateOnly">Returns the plan, and changes nothing.</param>
    /// <param name="token">Cancels the wait.</param>
    /// <exception cref="RequestException">
    /// <see cref="ErrorCode.InvalidReplicationFactor"/> if there are too few brokers or too little disk space, and
    /// <see cref="ErrorCode.ReassignmentInProgress"/> if a partition is moving to another number of replicas.
    /// </exception>
    public async Task<ReplicationChange> SetReplicationFactorAsync(
        string topic, int factor, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentOutOfRangeException.ThrowIfLessThan(factor, 1);
        SetReplicationRequest request = new(topic, factor, validateOnly);
        string failed = $"cannot change the replication factor of '{topic}'";
        return await _admin.Operations.TryRunAsync(ReplicationOperations.Set, request, failed, token)
                .ConfigureAwait(false)
            ?? await ReplicationFactorChange.RunAsync(_client, request, failed, token).ConfigureAwait(false);
    }

    /// <summary>Lists a topic's reassignments in progress, with their bytes. Needs Describe on the cluster.</summary>
    public async Task<IReadOnlyList<ReplicaChange>> DescribeReplicationAsync(
        string topic, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        string failed = $"cannot describe the reassignments of '{topic}'";
        return (await _admin.Operations.RunAsync(ReplicationOperations.Describe, new(topic), failed, token)
            .ConfigureAwait(false)).Moves;
    }

    /// <summary>
    /// Counts a broker's replicas in the latest metadata, including those of topics that the caller may not describe.
    /// Needs Describe on the cluster.
    /// </summary>
    public async Task<int> CountReplicasAsync(BrokerId broker, CancellationToken token = default)
    {
        ListPartitionReassignmentsResponse response = await ReadLimitsAsync(token).ConfigureAwait(false);
        return response.ReplicaCounts.Count > 0
            ? response.ReplicaCounts.FirstOrDefault(each => each.BrokerId == broker)?.Total ?? 0
            : throw ApacheKafka.Lacks("cannot count the replicas");
    }

    /// <summary>Lets the balancer move a topic's manually placed partitions. Needs Alter on the cluster.</summary>
    public async Task UnpinAsync(string topic, CancellationToken token = default)
    {
        await _admin.DescribeTopicAsync(topic, token).ConfigureAwait(false);
        ListPartitionReassignmentsResponse limits = await ReadLimitsAsync(token).ConfigureAwait(false);
        int[] partitions =
            [.. limits.Pinned.Where(each => each.Name == topic).SelectMany(each => each.PartitionIndexes)];
        if (partitions.Length > 0)
            await _admin.ReassignAsync(topic, partitions, [], Unpin, true, token).ConfigureAwait(false);
    }

    /// <summary>The pins, maintenance marks, disk threshold and replica counts; all empty for Kafka.</summary>
    internal Task<ListPartitionReassignmentsResponse> ReadLimitsAsync(CancellationToken token) =>
        SendAsync(new() { IncludePins = true }, token);

    private static BalancerStatus Describe(Report report)
    {
        return new BalancerStatus
        {
            // A later release may have more states.
            State = Enum.TryParse(report.State, out BalancerState state) ? state : BalancerState.Waiting,
            Message = report.Message,
            Brokers =
            [
                .. report.Brokers.Select(broker => new BalancerBroker
                {
                    Id = broker.BrokerId,
                    Rack = broker.Rack,
                    IsAlive = broker.IsAlive,
                    IsDraining = broker.IsDraining,
                    IsInMaintenance = broker.IsInMaintenance,
                    Replicas = broker.Replicas,
                    Leaders = broker.Leaders,
                    Bytes = broker.Bytes,
                    BytesPerSecond = broker.BytesPerSecond,
                    DiskUsed = broker.DiskUsed,
                }),
            ],
            Running = MovesAt(0),
            Planned = MovesAt(1),
            Recent = MovesAt(2),
            PlannedMoves = report.PlannedMoves,
            PlannedBytes = report.PlannedBytes,
            PinnedPartitions = report.PinnedPartitions,
        };

        BalancerMove[] MovesAt(int stage) =>
        [
            .. report.Moves.Where(move => move.Stage == stage).Select(move => new BalancerMove(
                move.Topic, move.Partition, [.. move.From], [.. move.To], move.Bytes, move.Reason, move.Explanation)),
        ];
    }

    private async Task SetAsync(BrokerId? broker, string key, bool value, CancellationToken token)
    {
        await ApacheKafka.ThrowIfKafkaAsync(_client, $"cannot set {key}", token).ConfigureAwait(false);
        Dictionary<string, string?> config = new() { [key] = value ? "true" : "false" };
        await _configs.AlterAsync(broker, config, [], token).ConfigureAwait(false);
    }

    private async Task<BalancerStatus> QueryAsync(bool isPreview, CancellationToken token)
    {
        ListPartitionReassignmentsResponse response =
            await SendAsync(new() { IncludeBalancer = true, PreviewBalancer = isPreview }, token).ConfigureAwait(false);
        return Describe(response.Balancer ?? throw ApacheKafka.Lacks("cannot describe the balancer"));
    }

    private async Task<ListPartitionReassignmentsResponse> SendAsync(
        ListPartitionReassignmentsRequest request, CancellationToken token)
    {
        (request.TimeoutMs, request.Topics) = (_admin.TimeoutMs, []);
        ListPartitionReassignmentsResponse response = await _admin.AskAnyAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "cannot describe the balancer", response.ErrorMessage);
        return response;
    }
}
