using Broker.Model;

namespace Broker.Client.Replicas;

/// <inheritdoc cref="ReplicaClient"/>
public interface IReplicaClient
{
    /// <inheritdoc cref="ReplicaClient.DescribeAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, ReplicaDescription>> DescribeAsync(
        BrokerDescription broker, IReadOnlyCollection<TopicPartition> partitions, CancellationToken token = default);

    /// <inheritdoc cref="ReplicaClient.SurveyAsync"/>
    Task<ReplicaSurvey> SurveyAsync(
        IEnumerable<BrokerDescription> brokers,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken token = default);
}
