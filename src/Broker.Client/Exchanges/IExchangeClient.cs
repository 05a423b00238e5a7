using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Client.Exchanges;

/// <summary>
/// Manages the virtual hosts, exchanges, queues, bindings and policies of AMQP 0-9-1 clients. Thread-safe.
/// </summary>
/// <remarks>
/// A change returns once all brokers route by it. Its result is false if there was nothing to do, which is also
/// possible after an internal retry. With <c>validateOnly</c>, a call has the same outcome but changes nothing.
/// A failure is a <see cref="RequestException"/>: <see cref="ErrorCode.InvalidRequest"/> for an invalid or conflicting
/// definition, <see cref="ErrorCode.UnknownTopicOrPartition"/> for anything missing, and
/// <see cref="ErrorCode.UnsupportedVersion"/> against Apache Kafka.
/// </remarks>
public interface IExchangeClient
{
    /// <summary>Lists what the caller may describe in one virtual host, or with null in all.</summary>
    Task<TopologyDefinitions> ListAsync(string? virtualHost = null, CancellationToken token = default);

    /// <summary>Creates a virtual host. Needs Alter on the cluster.</summary>
    Task<bool> DeclareVirtualHostAsync(
        string name, bool validateOnly = false, CancellationToken token = default);

    /// <summary>
    /// Sets the type of the durable queues that are later declared without <c>x-queue-type</c>, and creates the virtual
    /// host if it is missing. Needs Alter on the cluster.
    /// </summary>
    /// <param name="virtualHost">Its existing queues keep their types.</param>
    /// <param name="type"><c>classic</c> or <c>quorum</c>.</param>
    /// <param name="validateOnly">Changes nothing.</param>
    /// <param name="token">Cancels the wait.</param>
    Task<bool> SetDefaultQueueTypeAsync(
        string virtualHost, string type, bool validateOnly = false, CancellationToken token = default);

    /// <summary>Deletes a virtual host that has no declared queues, with its exchanges and bindings.</summary>
    Task<bool> DeleteVirtualHostAsync(string name, CancellationToken token = default);

    /// <summary>Creates an exchange. Fails if one with other properties has the name.</summary>
    Task<bool> DeclareAsync(
        ExchangeDefinition exchange, bool validateOnly = false, CancellationToken token = default);

    /// <summary>Deletes an exchange and its bindings. Without force, it refuses the source of a binding.</summary>
    Task<bool> DeleteAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default);

    /// <summary>Creates a queue as an AMQP 0-9-1 client would. Fails if one with other arguments exists.</summary>
    Task<bool> DeclareQueueAsync(
        QueueDefinition queue, bool validateOnly = false, CancellationToken token = default);

    /// <summary>Deletes a queue and its bindings. One that has messages needs force.</summary>
    Task<bool> DeleteQueueAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default);

    /// <summary>Adds a binding. Needs Read on its exchange, and Write on its destination.</summary>
    Task<bool> BindAsync(
        BindingDefinition binding, bool validateOnly = false, CancellationToken token = default);

    /// <summary>Removes a binding. An auto-delete exchange is deleted with its last one.</summary>
    Task<bool> UnbindAsync(BindingDefinition binding, CancellationToken token = default);

    /// <summary>
    /// Creates, replaces and deletes policies in one atomic change, and returns the effect of each, in that order.
    /// Needs Alter on the cluster or, except for operator policies, all permissions on the
    /// virtual host. A protection refuses it with <see cref="ErrorCode.PolicyViolation"/>.
    /// </summary>
    Task<IReadOnlyList<PolicyEffect>> ChangePoliciesAsync(
        ChangePoliciesRequest request, CancellationToken token = default);
}
