using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;

namespace Broker.Client;

/// <summary>Manages topics, deletes records, reassigns partitions and describes the cluster. Thread-safe.</summary>
/// <remarks>
/// Calls wait for an unreachable cluster for up to <see cref="ClientOptions.OperationTimeout"/>. A change whose
/// response is lost is not retried, so after <see cref="UnreachableException"/> or
/// <see cref="ErrorCode.RequestTimedOut"/>, check whether it took effect.
/// </remarks>
public interface IAdminClient
{
    /// <summary>Creates a topic, waits until its partitions have leaders, and returns its id.</summary>
    /// <exception cref="RequestException">
    /// The request was rejected, for example with <see cref="ErrorCode.TopicAlreadyExists"/>. After
    /// <see cref="ErrorCode.RequestTimedOut"/>, the result is unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the topic may have been created.</exception>
    Task<TopicId> CreateTopicAsync(string name, TopicSettings settings, CancellationToken token = default);

    /// <summary>
    /// Sets or removes configs of a topic, and keeps all others. The change is committed on return, and reaches all
    /// brokers moments later.
    /// </summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="configs">The values to set, by Kafka's topic config names.</param>
    /// <param name="deleted">The names of the configs to reset to their defaults.</param>
    /// <param name="token">Cancels the wait; the change may still be made.</param>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the change may have been made.</exception>
    Task AlterTopicConfigsAsync(
        string name,
        IReadOnlyDictionary<string, string?> configs,
        IReadOnlyCollection<string> deleted,
        CancellationToken token = default);

    /// <summary>
    /// Increases a topic's partition count, and waits until the new partitions have leaders. Some keys map to different
    /// partitions afterwards.
    /// </summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="count">The new total, which must exceed the current count.</param>
    /// <param name="token">Cancels the wait; the partitions may still be added.</param>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the partitions may have been added.</exception>
    Task AddPartitionsAsync(string name, int count, CancellationToken token = default);

    /// <summary>Deletes a topic and all its records. The topic of a queue must have nothing unfinished.</summary>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the topic may have been deleted.</exception>
    Task DeleteTopicAsync(string name, CancellationToken token = default);

    /// <summary>Deletes a topic and all its records.</summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="force">
    /// Without it, the topic of a queue is deleted together with its share group, and only if the queue has no workers,
    /// no unfinished jobs, and no records that another group has not read. Its dead-letter topic stays in either case.
    /// </param>
    /// <param name="token">Cancels the wait; the topic may still be deleted.</param>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the topic may have been deleted.</exception>
    Task DeleteTopicAsync(string name, bool force, CancellationToken token);

    /// <summary>
    /// Permanently deletes a partition's records before an offset, by advancing its log start offset. Once this
    /// returns, the leader no longer serves them. The topic's <c>cleanup.policy</c> must include <c>delete</c>.
    /// </summary>
    /// <param name="partition">The partition to delete from.</param>
    /// <param name="before">The first offset to keep, or null for the high watermark.</param>
    /// <param name="token">Cancels the wait; the records may still be deleted.</param>
    /// <returns>The new log start offset. It never decreases, so it may be higher than requested.</returns>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    Task<Offset> DeleteRecordsAsync(TopicPartition partition, Offset? before, CancellationToken token = default);

    /// <summary>Lists all topics that the caller may describe, sorted by name.</summary>
    Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken token = default);

    /// <summary>Returns a topic's partitions with their leaders and replicas. Never creates the topic.</summary>
    /// <exception cref="RequestException">The topic does not exist, or the caller is not authorized.</exception>
    Task<TopicDescription> DescribeTopicAsync(string name, CancellationToken token = default);

    /// <summary>Returns a partition's leader and replicas.</summary>
    /// <param name="asked">The partition to describe.</param>
    /// <exception cref="RequestException">The partition does not exist, or the caller is not authorized.</exception>
    Task<PartitionDescription> DescribePartitionAsync(TopicPartition asked, CancellationToken token = default);

    /// <summary>
    /// Scans the topics and queues that the caller may read for a message, and returns a page about every second, with
    /// what became of each match. It waits while the caller is over its quota. Stop iterating to cancel the scan.
    /// </summary>
    /// <exception cref="RequestException">The request is invalid, or names a topic that cannot be read.</exception>
    IAsyncEnumerable<TracePage> TraceAsync(TraceRequest request, CancellationToken token = default);

    /// <summary>Returns the cluster id, the controller and the live brokers.</summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    Task<ClusterDescription> DescribeClusterAsync(CancellationToken token = default);

    /// <summary>
    /// Returns the schema registry URLs of the reachable brokers. Empty if no broker has the listener. Needs no ACL.
    /// </summary>
    /// <exception cref="UnreachableException">No URL was found, and a broker was unreachable.</exception>
    Task<IReadOnlyList<Uri>> FindSchemaRegistriesAsync(CancellationToken token = default);

    /// <summary>
    /// Returns the configs that are set on the topic itself. <see cref="IConfigClient.DescribeAsync"/> also returns
    /// the defaults.
    /// </summary>
    /// <exception cref="RequestException">The topic does not exist, or the caller is not authorized.</exception>
    Task<IReadOnlyDictionary<string, string?>> DescribeTopicConfigsAsync(
        string name, CancellationToken token = default);

    /// <summary>
    /// Starts a partition reassignment, and returns when the request is committed. Follow its progress with
    /// <see cref="ListReassignmentsAsync"/>. This pins the partition, so that the balancer does not move it.
    /// </summary>
    /// <param name="replicas">
    /// The target replicas, with the preferred leader first. Null cancels a reassignment in progress.
    /// </param>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the reassignment may have started.</exception>
    Task ReassignAsync(
        string topic, int partition, IReadOnlyList<BrokerId>? replicas, CancellationToken token = default);

    /// <summary>Lists the reassignments in progress, sorted by topic and partition.</summary>
    Task<IReadOnlyList<ReassignmentDescription>> ListReassignmentsAsync(CancellationToken token = default);

    /// <summary>Removes the registration of a stopped broker that has no replicas and is not a voter.</summary>
    /// <exception cref="RequestException">The broker is unknown or still in use.</exception>
    Task UnregisterBrokerAsync(BrokerId broker, CancellationToken token = default);
}
