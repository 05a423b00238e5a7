using Broker.Client.Administration;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Client.Restoring;

/// <inheritdoc cref="IRestoreClient"/>
internal sealed class RestoreClient : IRestoreClient
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly BrokerClient _client;

    internal RestoreClient(BrokerClient client) => _client = client;

    public Task<TopicRestorePlan> PlanAsync(TopicRestoreRequest request, CancellationToken token = default) =>
        RunAsync(RestoreOperations.Plan, request, $"cannot restore topic '{request.Topic}'", token);

    public Task<TopicRestorePlan> StartAsync(TopicRestoreRequest request, CancellationToken token = default) =>
        RunAsync(RestoreOperations.Start, request, $"cannot restore topic '{request.Topic}'", token);

    public async Task<IReadOnlyList<TopicRestoreStatus>> ListAsync(CancellationToken token = default) =>
        (await RunAsync(RestoreOperations.List, new(), "cannot list restores", token).ConfigureAwait(false)).Restores;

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

    private Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class =>
        _client.AdminClient.Operations.RunAsync(operation, request, failed, token);
}
