using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Protocol.Admin;

namespace Broker.Client.Queues;

/// <inheritdoc cref="QueueClient"/>
public interface IQueueClient
{
    /// <inheritdoc cref="QueueClient.CreateAsync"/>
    Task<bool> CreateAsync(string name, QueueSettings? settings = null, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.ExistsAsync"/>
    Task<bool> ExistsAsync(string name, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.ApplySafeDefaultsAsync"/>
    Task<bool> ApplySafeDefaultsAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.ListAsync"/>
    Task<GroupSurvey> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.ListCountsAsync"/>
    Task<QueuePage> ListCountsAsync(ListQueuesRequest? request = null, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ListCountsAsync)}.");

    /// <inheritdoc cref="QueueClient.FindAsync"/>
    Task<QueueName> FindAsync(QueueNameRequest request, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(FindAsync)}.");

    /// <inheritdoc cref="QueueClient.DescribeAsync"/>
    Task<QueueDescription> DescribeAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.DescribeUsageAsync"/>
    Task<QueueUsage?> DescribeUsageAsync(string group, CancellationToken token = default) =>
        Task.FromResult<QueueUsage?>(null);

    /// <inheritdoc cref="QueueClient.ListConsumersAsync"/>
    Task<IReadOnlyList<QueueReceiver>> ListConsumersAsync(string group, CancellationToken token = default) =>
        Task.FromResult<IReadOnlyList<QueueReceiver>>([]);

    /// <inheritdoc cref="QueueClient.ReleaseAsync"/>
    Task<ReleaseJobsResponse> ReleaseAsync(string group, TimeSpan heldFor, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ReleaseAsync)}.");

    /// <inheritdoc cref="QueueClient.PurgeAsync"/>
    Task<long> PurgeAsync(
        string group, string? topic = null, DateTimeOffset? before = null, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(PurgeAsync)}.");

    /// <inheritdoc cref="QueueClient.TrimAsync"/>
    Task<long> TrimAsync(string queue, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(TrimAsync)}.");

    /// <inheritdoc cref="QueueClient.PeekAsync"/>
    Task<PeekJobsResponse> PeekAsync(string group, PeekOptions? options = null, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(PeekAsync)}.");

    /// <inheritdoc cref="QueueClient.ListOffsetsAsync"/>
    Task<IReadOnlyList<QueueProgress>> ListOffsetsAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.DescribeConfigsAsync"/>
    Task<IReadOnlyList<ConfigEntry>> DescribeConfigsAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.ConfigureAsync"/>
    Task ConfigureAsync(string group, IReadOnlyDictionary<string, string?> configs, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.PlanResetAsync"/>
    Task<IReadOnlyList<OffsetReset>> PlanResetAsync(
        string group, string topic, StartPosition to, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.ResetAsync"/>
    Task ResetAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.DeleteOffsetsAsync"/>
    Task DeleteOffsetsAsync(string group, string topic, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.DeleteAsync(string, CancellationToken)"/>
    Task DeleteAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="QueueClient.DeleteAsync(string, bool, CancellationToken)"/>
    Task<bool> DeleteAsync(string group, bool force, CancellationToken token);

    /// <inheritdoc cref="QueueClient.DeleteWithResultAsync"/>
    async Task<DeleteQueueResponse> DeleteWithResultAsync(string group, bool force, CancellationToken token) =>
        new(await DeleteAsync(group, force, token).ConfigureAwait(false));

    /// <inheritdoc cref="QueueClient.RedriveAsync"/>
    Task<RedriveResult> RedriveAsync(string group, RedriveOptions? options = null, CancellationToken token = default);
}
