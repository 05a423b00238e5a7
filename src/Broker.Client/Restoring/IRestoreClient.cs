using Broker.Protocol.Admin.Restoring;

namespace Broker.Client.Restoring;

/// <summary>Restores topics and queues from the cluster's backup. Thread-safe.</summary>
public interface IRestoreClient
{
    /// <summary>Validates a restore, and changes nothing. Needs the same permissions as the restore.</summary>
    /// <exception cref="RequestException">No point has the topic, the name is in use, or access is denied.</exception>
    Task<TopicRestorePlan> PlanAsync(TopicRestoreRequest request, CancellationToken token = default);

    /// <summary>
    /// Creates the topic, which serves no clients until the brokers have filled it. Deleting it cancels the restore.
    /// Needs Alter on the cluster, Read on the original topic and Create on the new one.
    /// </summary>
    /// <exception cref="RequestException">It was rejected. After a timeout, it may have started.</exception>
    /// <exception cref="UnreachableException">The connection failed; it may have started.</exception>
    Task<TopicRestorePlan> StartAsync(TopicRestoreRequest request, CancellationToken token = default);

    /// <summary>Lists the restores in progress, of the topics that the caller may describe.</summary>
    Task<IReadOnlyList<TopicRestoreStatus>> ListAsync(CancellationToken token = default);

    /// <summary>Waits until a topic is restored. Cancelling the wait does not cancel the restore.</summary>
    /// <param name="progress">Receives the status about twice a second.</param>
    /// <exception cref="RequestException">
    /// The topic was deleted, the caller may not describe it, or a group can never take its offsets.
    /// </exception>
    Task WaitAsync(string topic, Action<TopicRestoreStatus>? progress = null, CancellationToken token = default);
}
