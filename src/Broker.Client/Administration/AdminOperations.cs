using System.Text.Json;
using Broker.Client.Connections;
using Broker.Client.Features;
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
    /// <exception cref="RequestException">
    /// With <see cref="ErrorCode.UnsupportedVersion"/> if the broker is Apache Kafka, or too old for the operation.
    /// </exception>
    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class =>
        await TryRunAsync(operation, request, failed, token).ConfigureAwait(false) ?? throw ApacheKafka.Lacks(failed);

    /// <summary>Like <see cref="RunAsync"/>, but returns null if the broker is Apache Kafka.</summary>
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
                options.ReportWait("the cluster", e.Message);
                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
                await metadata.RefreshThroughOutageAsync(deadline, token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Runs a slow, read-only operation on the first of these brokers that responds. It opens its own connection,
    /// because it would delay the later responses on a shared one.
    /// </summary>
    public async Task<TResponse> RunOnAnyAsync<TRequest, TResponse>(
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
                    return await SendAsync(broker, operation, request, failed, timeout, token).ConfigureAwait(false)
                        ?? throw ApacheKafka.Lacks(failed);
                }
                catch (Exception e) when (e is UnreachableException or RequestException && i + 1 < brokers.Count)
                {
                    // Even a rejection may concern only this broker, such as one of its certificate.
                }
            }
        }
    }

    /// <summary>Makes one attempt. Returns null if the broker is Apache Kafka.</summary>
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
        await LevelFloor.RequireAsync(connection, failed, timeout, token).ConfigureAwait(false);
        if (!connection.Supports(ApiKey.Admin))
            return null;

        AdminRequest message = new()
        {
            Operation = operation.Name,
            TimeoutMs = (int?)brokerTimeout?.TotalMilliseconds ?? admin.TimeoutMs,
            Body = JsonSerializer.SerializeToUtf8Bytes(request, operation.Request),
            Payload = (request as IAdminPayload)?.Payload,
        };
        AdminResponse response = await connection.SendAsync(message, timeout, token).ConfigureAwait(false);
        var cause = ErrorCause.FromWire(response.ErrorReason, response.ErrorSubject);
        AdminClient.ThrowIfFailed(response.ErrorCode, failed, response.ErrorMessage, cause);
        return JsonSerializer.Deserialize(response.Body.Span, operation.Response);
    }

    public static bool IsTransient(Exception error) => error is UnreachableException or RequestException
    {
        Code: ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.BrokerNotAvailable
            or ErrorCode.LeaderNotAvailable or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
            or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NetworkException,
    };
}
