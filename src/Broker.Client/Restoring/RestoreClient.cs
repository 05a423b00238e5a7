using Broker.Client.Administration;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Client.Restoring;

/// <summary>Restores topics and queues from the cluster's backup. Needs feature level 10. Thread-safe.</summary>
public sealed class RestoreClient : IRestoreClient
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly BrokerClient _client;

    internal RestoreClient(BrokerClient client) => _client = client;

    /// <summary>Validates a restore, and changes nothing. Needs the same permissions as the restore.</summary>
    /// <exception cref="RequestException">No point has the topic, the name is in use, or access is denied.</exception>
    public Task<TopicRestorePlan> PlanAsync(TopicRestoreRequest request, CancellationToken token = default) =>
        RunAsync(RestoreOperations.Plan, request, $"cannot restore topic '{request.Topic}'", token);

    /// <summary>
    /// Creates the topic, which serves no clients until the brokers have filled it. Deleting it cancels the restore.
    /// Needs Alter on the cluster, Read on the original topic and Create on the new one.
    /// </summary>
    /// <exception cref="RequestException">It was rejected. After a timeout, it may have started.</exception>
    /// <exception cref="UnreachableException">The connection failed; it may have started.</exception>
    public Task<TopicRestorePlan> StartAsync(TopicRestoreRequest request, CancellationToken token = default) =>
        RunAsync(RestoreOperations.Start, request, $"cannot restore topic '{request.Topic}'", token);

    /// <summary>Lists the restores in progress, of the topics that the caller may describe.</summary>
    public async Task<IReadOnlyList<TopicRestoreStatus>> ListAsync(CancellationToken token = default) =>
        (await RunAsync(RestoreOperations.List, new(), "cannot list restores", token).ConfigureAwait(false)).Restores;

    /// <summary>Waits until a topic is restored. Cancelling the wait does not cancel the restore.</summary>
    /// <param name="progress">Receives the status about twice a second.</param>
    /// <exception cref="RequestException">
    /// The topic was deleted, the caller may not describe it, or a group can never take its offsets.
    /// </exception>
    public async Task WaitAsync(
        string topic, Action<TopicRestoreStatus>? progress = null, CancellationToken token = default)
    {
        string failed = $"cannot follow the restore of topic '{topic}'";
        while (await RunAsync(RestoreOperations.List, new(topic), failed, token).ConfigureAwait(false)
            is { Restores: [var status] })
        {
            progress?.Invoke(status);
            await Task.Delay(PollInterval, _client.Options.Clock, token).ConfigureAwait(false);
        }
    }

    private async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class =>
        await _client.Admin.Operations.TryRunAsync(operation, request, failed, token).ConfigureAwait(false)
        ?? throw ApacheKafka.OrOlder(
            failed, "upgrade all brokers to 1.1.0, and run 'broker cluster finalize'");
}
