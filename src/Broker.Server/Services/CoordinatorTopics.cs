using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Services;

/// <summary>The internal topics in which coordinators keep their state.</summary>
internal sealed class CoordinatorTopics(
    IClusterView cluster,
    IController controller,
    IMetadataVoters? voters,
    LiveOptions options,
    RandomIds ids,
    ILogger logger)
{
    public InternalTopic Offsets => field ??= new(
        cluster,
        controller,
        InternalTopics.ConsumerOffsets,
        () => InternalTopics.OffsetsWish(
            ids.NewTopicId(),
            Options.Offsets.TopicPartitions,
            InternalReplicas.OfOffsets(Options, Voters),
            Options.Topics.MinInSyncReplicas),
        Settings.OffsetsReplicas.Key,
        logger);

    public InternalTopic Transactions => field ??= new(
        cluster,
        controller,
        InternalTopics.TransactionState,
        () => InternalTopics.TransactionsWish(
            ids.NewTopicId(),
            Options.Transactions.TopicPartitions,
            InternalReplicas.OfTransactions(Options, Voters),
            Options.Topics.MinInSyncReplicas),
        Settings.TransactionReplicas.Key,
        logger);

    /// <summary>It is replicated like the offsets topic.</summary>
    public InternalTopic Schemas => field ??= new(
        cluster,
        controller,
        InternalTopics.Schemas,
        () => InternalTopics.SchemasWish(
            ids.NewTopicId(),
            InternalReplicas.OfOffsets(Options, Voters),
            Options.Topics.MinInSyncReplicas),
        Settings.OffsetsReplicas.Key,
        logger);

    /// <summary>The replication factor of a topic for which none is configured.</summary>
    public int DefaultReplicas => DefaultReplication.BuiltIn(Voters);

    private int Voters => voters?.Voters.Count is > 0 and int count ? count : Options.MetadataVoters.Count;

    private BrokerOptions Options => options.At(cluster.Image);
}
