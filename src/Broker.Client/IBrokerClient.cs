using Broker.Client.Access;
using Broker.Client.Administration;
using Broker.Client.Exchanges;
using Broker.Client.Groups;
using Broker.Client.Queues;
using Broker.Client.Restoring;

namespace Broker.Client;

/// <summary>The operations of <see cref="BrokerClient"/>, for applications that replace it in tests.</summary>
public interface IBrokerClient : IAsyncDisposable, IDisposable
{
    /// <inheritdoc cref="BrokerClient.Admin"/>
    IAdminClient Admin { get; }

    /// <inheritdoc cref="BrokerClient.Acls"/>
    IAclClient Acls { get; }

    /// <inheritdoc cref="BrokerClient.Users"/>
    IUserClient Users { get; }

    /// <inheritdoc cref="BrokerClient.Quotas"/>
    IQuotaClient Quotas { get; }

    /// <inheritdoc cref="BrokerClient.Restores"/>
    IRestoreClient Restores { get; }

    /// <inheritdoc cref="BrokerClient.Protections"/>
    IProtectionClient Protections { get; }

    /// <inheritdoc cref="BrokerClient.Exchanges"/>
    IExchangeClient Exchanges { get; }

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
        ProducerOptions? options = null, ISerde<TRequest>? requests = null, ISerde<TReply>? replies = null);
}
