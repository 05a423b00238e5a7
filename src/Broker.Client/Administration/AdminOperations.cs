using System.Text.Json;
using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <summary>Calls the admin operations of the broker. Thread-safe.</summary>
internal sealed class AdminOperations(ClientOptions options, MetadataCache metadata, AdminClient admin)
{
    /// <summary>Sends to the metadata leader or, if that is unreachable, to any other broker.</summary>
    /// <param name="failed">Begins the message of an error, such as "queue 'jobs' was not deleted".</param>
    /// <returns>Null if the broker is too old for the operation. The caller then uses its fallback.</returns>
    public async Task<TResponse?> TryRunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class
    {
        AdminRequest message = new()
        {
            Operation = operation.Name,
            TimeoutMs = admin.TimeoutMs,
            Body = JsonSerializer.SerializeToUtf8Bytes(request, operation.Request),
        };
        Backoff backoff = new(options);
        long deadline = Deadlines.After(options, options.OperationTimeout);
        while (true)
        {
            BrokerConnection connection = await metadata
                .ThroughOutageAsync(admin.ConnectToControllerAsync, deadline, token).ConfigureAwait(false);
            try
            {
                AdminResponse response =
                    await connection.SendAsync(message, options.RequestTimeout, token).ConfigureAwait(false);
                AdminClient.ThrowIfFailed(response.ErrorCode, failed, response.ErrorMessage);
                return JsonSerializer.Deserialize(response.Body.Span, operation.Response);
            }
            catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
            {
                return null;
            }
            catch (Exception e) when (
                operation.IsIdempotent && IsTransient(e) && !Deadlines.HasPassed(options, deadline))
            {
                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
                await metadata.RefreshThroughOutageAsync(deadline, token).ConfigureAwait(false);
            }
        }
    }

    private static bool IsTransient(Exception error) => error is UnreachableException or RequestException
    {
        Code: ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.BrokerNotAvailable
            or ErrorCode.LeaderNotAvailable or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
            or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NetworkException,
    };
}
