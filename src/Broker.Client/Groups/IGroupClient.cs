using Broker.Model;

namespace Broker.Client.Groups;

/// <inheritdoc cref="GroupClient"/>
public interface IGroupClient
{
    /// <inheritdoc cref="GroupClient.ListAsync"/>
    Task<GroupSurvey> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.DescribeAsync"/>
    Task<GroupDescription> DescribeAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.DeleteAsync"/>
    Task DeleteAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.PlanResetAsync"/>
    Task<IReadOnlyList<OffsetReset>> PlanResetAsync(
        string group, string topic, StartPosition to, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.ResetAsync"/>
    Task ResetAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.ListOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.DeleteOffsetsAsync"/>
    Task DeleteOffsetsAsync(string group, IEnumerable<TopicPartition> partitions, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.RemoveMemberAsync"/>
    Task RemoveMemberAsync(string group, MemberDescription member, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.DescribeConsumerGroupAsync"/>
    Task<ConsumerGroupDescription> DescribeConsumerGroupAsync(string group, CancellationToken token = default);

    /// <inheritdoc cref="GroupClient.DescribeStreamsGroupAsync"/>
    Task<StreamsGroupDescription> DescribeStreamsGroupAsync(string group, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(DescribeStreamsGroupAsync)}.");
}
