using Broker.Model.Acls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Routing;

/// <summary>
/// One caller's access to the cluster. It authorizes each resource once, and again after the ACLs change; denials and
/// changes are audited. Failures are results, not exceptions. Calls may overlap, and may complete on any thread,
/// including I/O threads, so continuations must not block. Thread-safe.
/// </summary>
/// <remarks>
/// Disposal does not wait. It ends waiting receives and reads, releases session locks after the acknowledgements
/// already made, aborts open transactions and deletes temporary queues. Writes in flight finish.
/// </remarks>
internal interface ICallerSession : IDisposable
{
    /// <summary>Authorizes, and then finds a topic or queue. It is found even if it was created just now.</summary>
    /// <param name="operation">Read, Write or Describe.</param>
    /// <param name="autoCreate">Creates a missing topic if auto.create.topics.enable and the ACLs allow it.</param>
    ValueTask<Routed<Destination>> ResolveAsync(string name, AclOperation operation, bool autoCreate = false);

    /// <summary>Like <see cref="ResolveAsync"/> with auto-creation, but what it creates is a queue.</summary>
    ValueTask<Routed<Destination>> ResolveQueueAsync(string name, AclOperation operation);

    /// <summary>Returns why the caller may not receive from the share group, or null.</summary>
    RouteError? AuthorizeGroup(string group);

    /// <summary>
    /// Returns the denial once the caller lacks the operation on the topic or the group. Returns null when the session
    /// is disposed, or at once if no ACLs apply.
    /// </summary>
    Task<RouteError?> WhenRevokedAsync(AclOperation operation, string topic, string? group = null);

    /// <summary>
    /// Records usage of a byte-rate quota, and returns how long the caller must now pause. The adapter counts the bytes
    /// of its own protocol and enforces the pause.
    /// </summary>
    /// <param name="quota">ClientQuota.ProducerByteRate or ConsumerByteRate.</param>
    /// <param name="bytes">0 only returns the pause.</param>
    TimeSpan Charge(string quota, long bytes);

    /// <summary>
    /// Writes records, and completes once each is flushed by a majority or has failed. Each partition gets them in the
    /// order of the calls, without duplicates, also across leader changes. Do not wait between calls: records that
    /// arrive while earlier ones are in flight share a batch. An invalid record fails alone.
    /// </summary>
    /// <param name="records">Must not change until the task completes. The caller limits the bytes in flight.</param>
    /// <returns>One result per record.</returns>
    Task<ProduceResult[]> ProduceAsync(Destination topic, IReadOnlyList<OutgoingRecord> records);

    /// <summary>Looks up one offset per partition, as a start for <see cref="ReadAsync"/>.</summary>
    /// <param name="timestamp">
    /// <see cref="ReadPosition.Earliest"/>, <see cref="ReadPosition.Latest"/>, or Unix milliseconds. The offset is -1
    /// if no record is that recent.
    /// </param>
    /// <param name="partition">Null for all partitions, in order.</param>
    Task<Routed<ReadPosition[]>> FindOffsetsAsync(
        Destination topic, long timestamp, bool readCommitted = true, int? partition = null);

    /// <summary>Reads records without a group, and returns as soon as a partition has any.</summary>
    /// <param name="positions">
    /// Advanced in place. Earlier entries fill the page first, so rotate them between calls. A partition that is not
    /// listed is not read: compare with <see cref="FetchResult.Partitions"/>, and add new ones at offset 0.
    /// </param>
    /// <param name="stop">Ends the wait; the call then returns normally.</param>
    Task<FetchResult> ReadAsync(
        Destination topic, ReadPosition[] positions, FetchOptions options, CancellationToken stop);

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but returns only the records that the group has not finished, including locked,
    /// delayed and expired ones. It takes no locks and does not wait for records. Start at offset 0, and repeat until
    /// <see cref="FetchResult.IsCaughtUp"/>.
    /// </summary>
    Task<FetchResult> BrowseAsync(Destination topic, string group, ReadPosition[] positions, FetchOptions options);

    /// <summary>Describes the session as a consumer before it receives.</summary>
    /// <param name="name">With timed locks: a caller's sessions of the same name are one consumer.</param>
    /// <param name="priority">It gets records only while no consumer with a higher one can take them.</param>
    void Identify(ConsumerTraits traits, string? name = null, int priority = 0);

    /// <summary>
    /// With session locks: makes the session count as a consumer before it receives, until it is disposed.
    /// </summary>
    /// <returns>
    /// GROUP_MAX_SIZE_REACHED if it or another consumer is exclusive; a receive fails likewise. Only an exclusive one
    /// gets other errors, and it must attach again after a change of leader.
    /// </returns>
    Task<RouteError?> AttachAsync(Destination topic, string group);

    /// <summary>The session stops counting as a consumer, and keeps its locks.</summary>
    Task DetachAsync(Destination topic, string group);

    /// <summary>
    /// Locks and returns records of any partition, as soon as there are any. The broker applies delays, expiry, the
    /// delivery limit and dead-lettering. Locks survive a leadership transfer. After a leader's crash, the records are
    /// delivered again with a count of at least 2.
    /// </summary>
    /// <param name="group">The share group; for a queue, its name.</param>
    /// <param name="stop">
    /// Ends the wait; the call then returns normally. Records that it does not return are unlocked and not counted.
    /// </param>
    Task<FetchResult> ReceiveAsync(Destination topic, string group, FetchOptions options, CancellationToken stop);

    /// <summary>
    /// Settles received records, and completes once that is committed. Do not wait between calls, but pass all
    /// available receipts together. With timed locks, the receipts of one receive in one partition fail together.
    /// </summary>
    /// <returns>Per receipt, null or the error. INVALID_RECORD_STATE means that the lock had ended.</returns>
    Task<RouteError?[]> AcknowledgeAsync(string group, IReadOnlyList<Receipt> receipts, Settlement settlement);

    /// <summary>
    /// Makes a share group read the topic from its current end, unless it already reads it. The group sees only
    /// committed transactions unless it sets share.isolation.level. Needs Read on the group and the topic.
    /// </summary>
    /// <param name="filter">Identifies the caller's selection. If it changes, the group drops its backlog.</param>
    Task<RouteError?> SubscribeAsync(Destination topic, string group, SubscriptionFilter? filter = null);

    /// <summary>The topics that a share group reads, or GROUP_ID_NOT_FOUND. Needs Describe on the group.</summary>
    Task<Routed<string[]>> FindSubscriptionAsync(string group);

    /// <summary>
    /// Deletes a share group and its state. Needs Delete on the group. Only Kafka members make it fail with
    /// NON_EMPTY_GROUP; a session that still receives creates the group again.
    /// </summary>
    Task<RouteError?> UnsubscribeAsync(string group);

    /// <summary>
    /// Creates a queue with one partition and no dead-letter topic, whose name starts with
    /// <see cref="TemporaryNames.Prefix"/>. It is deleted when the session is disposed or its broker is gone.
    /// Needs Create on that topic, which a prefixed ACL can grant.
    /// </summary>
    Task<Routed<Destination>> CreateTemporaryQueueAsync();

    /// <summary>
    /// Like a temporary queue, but an ordinary topic that keeps only its latest records, so it never fills.
    /// </summary>
    Task<Routed<Destination>> CreateTemporaryTopicAsync();

    /// <summary>Begins a transaction. Its transactional id is the broker's own, and needs no ACL.</summary>
    /// <param name="timeout">Lowered to transaction.max.timeout.ms. The coordinator aborts it after this time.</param>
    Task<Routed<ICallerTransaction>> BeginTransactionAsync(TimeSpan timeout);
}
