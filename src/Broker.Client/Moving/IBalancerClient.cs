using Broker.Model;
using Broker.Protocol.Admin.Replicas;

namespace Broker.Client.Moving;

/// <inheritdoc cref="BalancerClient"/>
public interface IBalancerClient
{
    /// <inheritdoc cref="BalancerClient.DescribeAsync"/>
    Task<BalancerStatus> DescribeAsync(CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.PreviewAsync"/>
    Task<BalancerStatus> PreviewAsync(CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.PauseAsync"/>
    Task PauseAsync(CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.ResumeAsync"/>
    Task ResumeAsync(CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.SetEnabledAsync"/>
    Task SetEnabledAsync(bool isEnabled, CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.SetMaintenanceAsync"/>
    Task SetMaintenanceAsync(BrokerId broker, bool isInMaintenance, CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.MoveAsync"/>
    Task MoveAsync(ReplicaMove move, CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.SetReplicationFactorAsync"/>
    Task<ReplicationChange> SetReplicationFactorAsync(
        string topic, int factor, bool validateOnly = false, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(SetReplicationFactorAsync)}.");

    /// <inheritdoc cref="BalancerClient.DescribeReplicationAsync"/>
    Task<IReadOnlyList<ReplicaChange>> DescribeReplicationAsync(string topic, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(DescribeReplicationAsync)}.");

    /// <inheritdoc cref="BalancerClient.CountReplicasAsync"/>
    Task<ReplicaCount?> CountReplicasAsync(BrokerId broker, CancellationToken token = default);

    /// <inheritdoc cref="BalancerClient.UnpinAsync"/>
    Task UnpinAsync(string topic, CancellationToken token = default);
}
