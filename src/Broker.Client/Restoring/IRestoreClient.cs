using Broker.Protocol.Admin.Restoring;

namespace Broker.Client.Restoring;

/// <inheritdoc cref="RestoreClient"/>
public interface IRestoreClient
{
    /// <inheritdoc cref="RestoreClient.PlanAsync"/>
    Task<TopicRestorePlan> PlanAsync(TopicRestoreRequest request, CancellationToken token = default);

    /// <inheritdoc cref="RestoreClient.StartAsync"/>
    Task<TopicRestorePlan> StartAsync(TopicRestoreRequest request, CancellationToken token = default);

    /// <inheritdoc cref="RestoreClient.ListAsync"/>
    Task<IReadOnlyList<TopicRestoreStatus>> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="RestoreClient.WaitAsync"/>
    Task WaitAsync(string topic, Action<TopicRestoreStatus>? progress = null, CancellationToken token = default);
}
