using Broker.Client.Connections;
using Broker.Client.Groups;
using Broker.Protocol;

namespace Broker.Client.Administration;

/// <summary>
/// Sends Kafka's admin requests as they are, for tools that need batches or dry runs. The caller checks the error codes
/// in the response.
/// </summary>
internal static class ProtocolRequests
{
    /// <summary>Sends a request to the controller. Only a response of NOT_CONTROLLER causes a retry.</summary>
    /// <exception cref="RequestException">The login failed, or the broker does not support the API.</exception>
    /// <exception cref="UnreachableException">There was no response; the request may have taken effect.</exception>
    public static Task<TResponse> SendToControllerAsync<TResponse>(
        this BrokerClient client, IRequestFor<TResponse> request, CancellationToken token = default)
        where TResponse : class, IResponse, new() =>
        client.AdminClient.SendToControllerAsync(request, response => ControllerErrorOf(response), token);

    /// <summary>Sends a request to one broker, once.</summary>
    /// <exception cref="RequestException">The login failed, or the broker does not support the API.</exception>
    /// <exception cref="UnreachableException">There was no response; the request may have taken effect.</exception>
    public static async Task<TResponse> SendToBrokerAsync<TResponse>(
        this BrokerClient client,
        BrokerDescription broker,
        IRequestFor<TResponse> request,
        CancellationToken token = default)
        where TResponse : class, IResponse, new()
    {
        BrokerConnection connection = await client.Connections.GetAsync(broker.Address, token).ConfigureAwait(false);
        return await connection.SendAsync(request, client.Options.RequestTimeout, token).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends a request that is safe to repeat to a group's coordinator, and retries while that moves or loads.
    /// </summary>
    /// <exception cref="RequestException">There is no coordinator; the request may have taken effect.</exception>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    public static async Task<TResponse> SendToCoordinatorAsync<TResponse>(
        this BrokerClient client, string group, IRequestFor<TResponse> request, CancellationToken token = default)
        where TResponse : class, IResponse, new()
    {
        var result = await new CoordinatorCalls(client.Options, client.Connections, client.AdminClient)
            .AskAsync(group, request, response => CoordinatorErrorOf(response), token).ConfigureAwait(false);
        return result.OrThrow($"group '{group}': {request.ApiKey} failed");
    }

    private static ErrorCode CoordinatorErrorOf(IResponse response)
    {
        ErrorCode found = ErrorCode.None;
        response.ForEachError(code => found = CoordinatorCalls.Passes(code) ? code : found);
        return found;
    }

    private static ErrorCode ControllerErrorOf(IResponse response)
    {
        bool hasMoved = false;
        response.ForEachError(code => hasMoved |= code == ErrorCode.NotController);
        return hasMoved ? ErrorCode.NotController : ErrorCode.None;
    }
}
