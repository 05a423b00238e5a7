using Broker.Client.Access;
using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Client.Disks;
using Broker.Client.Exchanges;
using Broker.Client.Features;
using Broker.Client.Groups;
using Broker.Client.Moving;
using Broker.Client.Queues;
using Broker.Client.Replicas;
using Broker.Client.Restoring;
using Broker.Client.Voters;

namespace Broker.Client;

/// <summary>The operations of <see cref="BrokerClient"/>, for applications that replace it in tests.</summary>
public interface IBrokerClient : IAsyncDisposable, IDisposable
{
    /// <inheritdoc cref="BrokerClient.Admin"/>
    IAdminClient Admin { get; }

    /// <inheritdoc cref="BrokerClient.Quorum"/>
    IQuorumClient Quorum { get; }

    /// <inheritdoc cref="BrokerClient.Features"/>
    IFeatureClient Features { get; }

    /// <inheritdoc cref="BrokerClient.Acls"/>
    IAclClient Acls { get; }

    /// <inheritdoc cref="BrokerClient.Users"/>
    IUserClient Users { get; }

    /// <inheritdoc cref="BrokerClient.Quotas"/>
    IQuotaClient Quotas { get; }

    /// <inheritdoc cref="BrokerClient.BrokerConfigs"/>
    IBrokerConfigClient BrokerConfigs { get; }

    /// <inheritdoc cref="BrokerClient.Draining"/>
    IDrainMarks Draining { get; }

    /// <inheritdoc cref="BrokerClient.Restores"/>
    IRestoreClient Restores =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(Restores)}.");

    /// <inheritdoc cref="BrokerClient.Teams"/>
    ITeamClient Teams => throw new NotSupportedException($"{GetType().Name} does not implement {nameof(Teams)}.");

    /// <inheritdoc cref="BrokerClient.Protections"/>
    IProtectionClient Protections =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(Protections)}.");

    /// <inheritdoc cref="BrokerClient.ClientConnections"/>
    IConnectionClient ClientConnections =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ClientConnections)}.");

    /// <inheritdoc cref="BrokerClient.Exchanges"/>
    IExchangeClient Exchanges =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(Exchanges)}.");

    /// <inheritdoc cref="BrokerClient.Balancer"/>
    IBalancerClient Balancer { get; }

    /// <inheritdoc cref="BrokerClient.Replicas"/>
    IReplicaClient Replicas { get; }

    /// <inheritdoc cref="BrokerClient.Disks"/>
    IDiskClient Disks { get; }

    /// <inheritdoc cref="BrokerClient.Groups"/>
    IGroupClient Groups { get; }

    /// <inheritdoc cref="BrokerClient.Queues"/>
    IQueueClient Queues { get; }

    /// <inheritdoc cref="BrokerClient.Partitions"/>
    IPartitionClient Partitions { get; }

    /// <inheritdoc cref="BrokerClient.Transactions"/>
    ITransactionClient Transactions { get; }

    /// <inheritdoc cref="BrokerClient.Configs"/>
    IConfigClient Configs { get; }

    /// <summary>Creates a typed producer. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or an omitted serde has no built-in default.
    /// </exception>
    IBrokerProducer<TKey, TValue> CreateProducer<TKey, TValue>(
        ProducerOptions? options = null, ISerde<TKey>? keys = null, ISerde<TValue>? values = null);

    /// <summary>Creates a typed consumer. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or an omitted serde has no built-in default.
    /// </exception>
    IBrokerConsumer<TKey, TValue> CreateConsumer<TKey, TValue>(
        ConsumerOptions? options = null, ISerde<TKey>? keys = null, ISerde<TValue>? values = null);

    /// <summary>Creates a member of a share group. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or an omitted serde has no built-in default.
    /// </exception>
    IQueueConsumer<TKey, TValue> CreateQueueConsumer<TKey, TValue>(
        QueueConsumerOptions options, ISerde<TKey>? keys = null, ISerde<TValue>? values = null);

    /// <summary>Creates a member of a share group that returns keys and values as bytes.</summary>
    IQueueConsumer<byte[], byte[]> CreateQueueConsumer(QueueConsumerOptions options);

    /// <inheritdoc cref="BrokerClient.CreateRequester"/>
    IBrokerRequester<TRequest, TReply> CreateRequester<TRequest, TReply>(
        ProducerOptions? options = null, ISerde<TRequest>? requests = null, ISerde<TReply>? replies = null) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(CreateRequester)}.");
}
