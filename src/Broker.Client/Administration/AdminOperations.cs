using System.Text.Json;
using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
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
        Backoff backoff = new(options);
        long deadline = Deadlines.After(options, options.OperationTimeout);
        while (true)
        {
            BrokerConnection connection = await metadata
                .ThroughOutageAsync(admin.ConnectToControllerAsync, deadline, token).ConfigureAwait(false);
            try
            {
                return await SendAsync(connection, operation, request, failed, options.RequestTimeout, token)
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (
                operation.IsIdempotent && IsTransient(e) && !Deadlines.HasPassed(options, deadline)
                && (options.WaitThroughOutage || e is not RequestException { Code: ErrorCode.RequestTimedOut }))
            {
                if (e is UnreachableException or RequestException { Code: ErrorCode.RequestTimedOut })
                    request = operation.AsRetry(request);
                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
                await metadata.RefreshThroughOutageAsync(deadline, token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// For an idempotent operation whose fallback knows less. During an upgrade, another broker may have the operation
    /// before the metadata leader does.
    /// </summary>
    /// <returns>Null if all brokers are too old for the operation.</returns>
    public async Task<TResponse?> TryRunOnNewestAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class
    {
        if (await TryRunAsync(operation, request, failed, token).ConfigureAwait(false) is { } response)
            return response;
        if (metadata.Current.Brokers.Count < 2
            || !(await admin.ConnectToControllerAsync(token).ConfigureAwait(false)).Supports(ApiKey.Admin))
        {
            return null;
        }

        SeparateConnections others = new(options, metadata, this);
        await using (others.ConfigureAwait(false))
            return await others.TryRunAsync(operation, request, failed, token).ConfigureAwait(false);
    }

    /// <summary>
    /// Runs a slow, read-only operation on the first of these brokers that responds. It opens its own connection,
    /// because it would delay the later responses on a shared one.
    /// </summary>
    /// <returns>Null if that broker is too old for the operation.</returns>
    public async Task<TResponse?> TryRunOnAnyAsync<TRequest, TResponse>(
        IReadOnlyList<HostAndPort> brokers,
        AdminOperation<TRequest, TResponse> operation,
        TRequest request,
        string failed,
        TimeSpan timeout,
        CancellationToken token)
        where TRequest : class
        where TResponse : class
    {
        ConnectionPool own = metadata.CreatePool();
        await using (own.ConfigureAwait(false))
        {
            for (int i = 0; ; i++)
            {
                try
                {
                    BrokerConnection broker = await own.GetAnyAsync(brokers[i], token).ConfigureAwait(false);
                    return await SendAsync(broker, operation, request, failed, timeout, token).ConfigureAwait(false);
                }
                catch (Exception e) when (e is UnreachableException or RequestException && i + 1 < brokers.Count)
                {
                    // Even a rejection may concern only this broker, such as one of its certificate.
                }
            }
        }
    }

    /// <summary>Makes one attempt. Returns null if the broker is too old for the operation.</summary>
    public async Task<TResponse?> SendAsync<TRequest, TResponse>(
        BrokerConnection connection,
        AdminOperation<TRequest, TResponse> operation,
        TRequest request,
        string failed,
        TimeSpan timeout,
        CancellationToken token,
        TimeSpan? brokerTimeout = null)
        where TRequest : class
        where TResponse : class
    {
        AdminRequest message = new()
        {
            Operation = operation.Name,
            TimeoutMs = (int?)brokerTimeout?.TotalMilliseconds ?? admin.TimeoutMs,
            Body = JsonSerializer.SerializeToUtf8Bytes(request, operation.Request),
            Payload = (request as IAdminPayload)?.Payload,
        };
        try
        {
            AdminResponse response = await connection.SendAsync(message, timeout, token).ConfigureAwait(false);
            AdminClient.ThrowIfFailed(response.ErrorCode, failed, response.ErrorMessage);
            return JsonSerializer.Deserialize(response.Body.Span, operation.Response);
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

    public static bool IsTransient(Exception error) => error is UnreachableException or RequestException
    {
        Code: ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.BrokerNotAvailable
            or ErrorCode.LeaderNotAvailable or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
            or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NetworkException,
    };
}
