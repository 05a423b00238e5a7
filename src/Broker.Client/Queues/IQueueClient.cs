using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Client.Queues;

/// <summary>
/// Manages queues and share groups. A rejected call throws <see cref="RequestException"/>. Thread-safe.
/// </summary>
public interface IQueueClient
{
    /// <summary>
    /// Creates a topic and a share group of this name, and the dead-letter topic <c>NAME.dlq</c>. The queue keeps each
    /// job until it is finished or dead-lettered. Safe to repeat, also concurrently or after an interruption.
    /// </summary>
    /// <returns>False if the queue existed. Missing parts are then restored, and its settings stay.</returns>
    Task<bool> CreateAsync(string name, QueueSettings? settings = null, CancellationToken token = default);

    /// <summary>Whether the topic of this name is a queue. Needs DescribeConfigs on it.</summary>
    Task<bool> ExistsAsync(string name, CancellationToken token = default);

    /// <summary>
    /// Makes any share group start at the earliest record, skip aborted records, back off, and use the dead-letter
    /// topic <c>GROUP.dlq</c>, which it creates. Configs that are set on the group, or that the cluster does not know,
    /// stay as they are.
    /// </summary>
    /// <returns>Whether the group now has a dead-letter topic.</returns>
    Task<bool> ApplySafeDefaultsAsync(string group, CancellationToken token = default);

    /// <summary>The share groups of all brokers that respond.</summary>
    Task<GroupSurvey> ListAsync(CancellationToken token = default);

    /// <summary>
    /// Returns one page of the queues and share groups with their counts, including transient queues. Continue until
    /// its <c>Next</c> is null. Apache Kafka returns its share groups in one page.
    /// </summary>
    Task<QueuePage> ListCountsAsync(ListQueuesRequest? request = null, CancellationToken token = default);

    /// <summary>
    /// Finds the id, which the other methods take, of a queue that an application has declared. Without a virtual
    /// host, the name of a share group, or one that nothing has, is its own id.
    /// </summary>
    /// <exception cref="RequestException">The virtual host has no such queue.</exception>
    Task<QueueName> FindAsync(QueueNameRequest request, CancellationToken token = default);

    /// <summary>Returns a share group's members and its progress in each partition.</summary>
    /// <exception cref="RequestException">
    /// No share group has this id (<see cref="ErrorCode.GroupIdNotFound"/>).
    /// </exception>
    Task<QueueDescription> DescribeAsync(string group, CancellationToken token = default);

    /// <summary>
    /// Discards the jobs that wait, including delayed and retrying ones. Jobs that workers hold and dead letters stay;
    /// purge <c>NAME.dlq</c> for those. Workers may keep running. Needs Read on the group and its topics.
    /// </summary>
    /// <param name="topic">Null for a queue's own topic, or for all topics of another share group.</param>
    /// <param name="before">
    /// Ends each partition's purge at its first job with at least this timestamp, so that it can be repeated.
    /// </param>
    /// <returns>The number of discarded jobs.</returns>
    /// <exception cref="RequestException">It is not authorized.</exception>
    /// <remarks>
    /// It is never retried, because that could discard later jobs. After a timeout or a lost connection, some or all
    /// partitions may have been purged.
    /// </remarks>
    Task<long> PurgeAsync(
        string group, string? topic = null, DateTimeOffset? before = null, CancellationToken token = default);

    /// <summary>
    /// Deletes a queue's finished jobs that other groups keep on disk because they have not read them. Those groups
    /// then skip them. Unfinished jobs stay. Needs Delete on the topic.
    /// </summary>
    /// <returns>The number of deleted jobs.</returns>
    /// <exception cref="RequestException">It is not authorized.</exception>
    Task<long> TrimAsync(string queue, CancellationToken token = default);

    /// <summary>The group's progress, sorted by topic and partition.</summary>
    Task<IReadOnlyList<QueueProgress>> ListOffsetsAsync(string group, CancellationToken token = default);

    /// <summary>The effective share group configs, including defaults. The group need not exist.</summary>
    Task<IReadOnlyList<ConfigEntry>> DescribeConfigsAsync(string group, CancellationToken token = default);

    /// <summary>
    /// Sets these group configs and keeps all others. Null resets one. The group need not exist. For a queue it also
    /// takes the limits and policies of its topic.
    /// </summary>
    Task ConfigureAsync(string group, IReadOnlyDictionary<string, string?> configs, CancellationToken token = default);

    /// <summary>Computes the offsets for <see cref="ResetAsync"/>, limited to each partition's range.</summary>
    Task<IReadOnlyList<OffsetReset>> PlanResetAsync(
        string group, string topic, StartPosition to, CancellationToken token = default);

    /// <summary>
    /// Sets the start offsets of a group without members, and discards its acknowledgements and delivery counts in
    /// those partitions. Creates the group if necessary. After a failure, some partitions may have been reset.
    /// </summary>
    Task ResetAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token = default);

    /// <summary>Deletes one topic's delivery state from a group without members.</summary>
    Task DeleteOffsetsAsync(string group, string topic, CancellationToken token = default);

    /// <summary>
    /// Deletes a share group without members, with its delivery state. Refuses a consumer group. A queue from
    /// <see cref="CreateAsync"/> must be empty, and also loses its topic, its configs and, unless another group needs
    /// that, <c>NAME.dlq</c>.
    /// </summary>
    Task DeleteAsync(string group, CancellationToken token = default);

    /// <summary>Deletes a share group or a queue; with force, even a queue that has jobs or dead letters.</summary>
    /// <returns>Whether it was a queue.</returns>
    Task<bool> DeleteAsync(string group, bool force, CancellationToken token);

    /// <summary>
    /// Sends the group's current dead letters back to their topics, without their dead-letter, delay and expiry
    /// headers. It resumes where the last run ended, using <c>GROUP.redrive</c> as consumer group and transactional id.
    /// For the group of a hosted topic handler, set <see cref="RedriveOptions.DeadLetterTopic"/>.
    /// </summary>
    Task<RedriveResult> RedriveAsync(string group, RedriveOptions? options = null, CancellationToken token = default);
}
