using Broker.Model;
using Broker.Protocol.Admin.Tracing;

namespace Broker.Client;

/// <inheritdoc cref="AdminClient"/>
public interface IAdminClient
{
    /// <inheritdoc cref="AdminClient.CreateTopicAsync"/>
    Task<TopicId> CreateTopicAsync(string name, TopicSettings settings, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.AlterTopicConfigsAsync"/>
    Task AlterTopicConfigsAsync(
        string name,
        IReadOnlyDictionary<string, string?> configs,
        IReadOnlyCollection<string> deleted,
        CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.AddPartitionsAsync"/>
    Task AddPartitionsAsync(string name, int count, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.DeleteTopicAsync(string, CancellationToken)"/>
    Task DeleteTopicAsync(string name, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.DeleteTopicAsync(string, bool, CancellationToken)"/>
    Task DeleteTopicAsync(string name, bool force, CancellationToken token) =>
        throw new NotSupportedException($"{GetType().Name} does not implement a forced {nameof(DeleteTopicAsync)}.");

    /// <inheritdoc cref="AdminClient.DeleteRecordsAsync"/>
    Task<Offset> DeleteRecordsAsync(TopicPartition partition, Offset? before, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.ListTopicsAsync"/>
    Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.DescribeTopicAsync"/>
    Task<TopicDescription> DescribeTopicAsync(string name, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.DescribePartitionAsync"/>
    Task<PartitionDescription> DescribePartitionAsync(TopicPartition asked, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.TraceAsync"/>
    IAsyncEnumerable<TracePage> TraceAsync(TraceRequest request, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(TraceAsync)}.");

    /// <inheritdoc cref="AdminClient.DescribeClusterAsync"/>
    Task<ClusterDescription> DescribeClusterAsync(CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.FindSchemaRegistriesAsync"/>
    Task<IReadOnlyList<Uri>> FindSchemaRegistriesAsync(CancellationToken token = default) =>
        Task.FromResult<IReadOnlyList<Uri>>([]);

    /// <inheritdoc cref="AdminClient.DescribeTopicConfigsAsync"/>
    Task<IReadOnlyDictionary<string, string?>> DescribeTopicConfigsAsync(
        string name, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.ReassignAsync(string, int, IReadOnlyList{BrokerId}, CancellationToken)"/>
    Task ReassignAsync(
        string topic, int partition, IReadOnlyList<BrokerId>? replicas, CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.ListReassignmentsAsync"/>
    Task<IReadOnlyList<ReassignmentDescription>> ListReassignmentsAsync(CancellationToken token = default);

    /// <inheritdoc cref="AdminClient.UnregisterBrokerAsync"/>
    Task UnregisterBrokerAsync(BrokerId broker, CancellationToken token = default);
}
