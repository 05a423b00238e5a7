using Broker.Protocol.Admin.Connections;

namespace Broker.Client.Access;

/// <inheritdoc cref="ConnectionClient"/>
public interface IConnectionClient
{
    /// <inheritdoc cref="ConnectionClient.ListAsync"/>
    Task<ConnectionPage> ListAsync(ListConnectionsRequest? request = null, CancellationToken token = default);

    /// <inheritdoc cref="ConnectionClient.CloseAsync"/>
    Task<ClosedConnection> CloseAsync(
        string id, bool validateOnly = false, bool force = false, CancellationToken token = default);
}
