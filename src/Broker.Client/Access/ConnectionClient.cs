using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Connections;

namespace Broker.Client.Access;

/// <summary>
/// Lists and closes the connections of all clients. Against Apache Kafka and brokers up to 1.2.0, every method throws a
/// <see cref="RequestException"/> with <see cref="ErrorCode.UnsupportedVersion"/>. Thread-safe.
/// </summary>
internal sealed class ConnectionClient
{
    private const string TooOld = "upgrade all brokers to 1.3.0, and run 'broker cluster finalize'";

    private readonly AdminClient _admin;

    internal ConnectionClient(AdminClient admin) => _admin = admin;

    /// <summary>Returns one page of the connections to all brokers. Needs Describe on the cluster.</summary>
    /// <param name="request">Null for the first 1,000, by user and client id.</param>
    /// <param name="token">Cancels the wait.</param>
    public async Task<ConnectionPage> ListAsync(
        ListConnectionsRequest? request = null, CancellationToken token = default)
    {
        const string Failed = "cannot list connections";
        return await _admin.Operations.TryRunAsync(ConnectionOperations.List, request ?? new(), Failed, token)
            .ConfigureAwait(false) ?? throw ApacheKafka.OrOlder(Failed, TooOld);
    }

    /// <summary>
    /// Closes a connection after its requests in flight, without waiting for that. Its client may connect again. Needs
    /// Alter on the cluster, or Describe for a dry run.
    /// </summary>
    /// <param name="id">A <see cref="ConnectionDescription.Id"/>.</param>
    /// <param name="validateOnly">Returns the effects, and closes nothing.</param>
    /// <param name="force">Also closes one with exclusive or temporary queues, whose messages are discarded.</param>
    /// <param name="token">Cancels the wait.</param>
    /// <exception cref="RequestException"><see cref="ErrorCode.ResourceNotFound"/> if it has ended.</exception>
    public async Task<ClosedConnection> CloseAsync(
        string id, bool validateOnly = false, bool force = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        const string Failed = "cannot close the connection";
        CloseConnectionRequest request = new(id, validateOnly, force);
        return await _admin.Operations.TryRunAsync(ConnectionOperations.Close, request, Failed, token)
            .ConfigureAwait(false) ?? throw ApacheKafka.OrOlder(Failed, TooOld);
    }
}
