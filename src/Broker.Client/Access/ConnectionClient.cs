using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Connections;

namespace Broker.Client.Access;

/// <summary>
/// Lists and closes the connections of all clients. Against Apache Kafka, every method throws a
/// <see cref="RequestException"/> with <see cref="ErrorCode.UnsupportedVersion"/>. Thread-safe.
/// </summary>
internal sealed class ConnectionClient
{
    private readonly AdminClient _admin;

    internal ConnectionClient(AdminClient admin) => _admin = admin;

    /// <summary>Returns one page of the connections to all brokers. Needs Describe on the cluster.</summary>
    /// <param name="request">Null for the first 1,000, by user and client id.</param>
    /// <param name="token">Cancels the wait.</param>
    public Task<ConnectionPage> ListAsync(ListConnectionsRequest? request = null, CancellationToken token = default) =>
        _admin.Operations.RunAsync(ConnectionOperations.List, request ?? new(), "cannot list connections", token);

    /// <summary>
    /// Closes a connection after its requests in flight, without waiting for that. Its client may connect again. Needs
    /// Alter on the cluster, or Describe for a dry run.
    /// </summary>
    /// <param name="id">A <see cref="ConnectionDescription.Id"/>.</param>
    /// <param name="validateOnly">Returns the effects, and closes nothing.</param>
    /// <param name="force">Also closes one with exclusive or temporary queues, whose messages are discarded.</param>
    /// <param name="token">Cancels the wait.</param>
    /// <exception cref="RequestException"><see cref="ErrorCode.ResourceNotFound"/> if it has ended.</exception>
    public Task<ClosedConnection> CloseAsync(
        string id, bool validateOnly = false, bool force = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        CloseConnectionRequest request = new(id, validateOnly, force);
        return _admin.Operations.RunAsync(ConnectionOperations.Close, request, "cannot close the connection", token);
    }
}
