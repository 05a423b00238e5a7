using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Connections;

/// <summary>
/// A dedicated connection to the coordinator of one group or transactional id. It follows the coordinator when that
/// moves or falls silent, and repeats requests after retriable errors. Thread-safe.
/// </summary>
internal sealed class CoordinatorChannel(ClientOptions options, MetadataCache metadata, string key, sbyte keyType)
    : IAsyncDisposable
{
    public const sbyte Group = 0;
    public const sbyte Transaction = 1;

    // Enough for a coordinator to learn of a new topic, without a deleted one blocking all other commits.
    private const int UnknownTopicRetries = 8;

    private readonly ConnectionPool _pool = metadata.CreatePool();
    private readonly ILogger _log = options.CreateLogger();
    private volatile BrokerConnection? _connection;

    public short TransactionVersion { get; private set; }

    private string Subject => keyType == Transaction ? $"transactional id '{key}'" : $"group '{key}'";

    /// <summary>The error that decides what happens to a request. An unknown topic hides no other error.</summary>
    public static ErrorCode FirstError(IEnumerable<ErrorCode> codes) => codes
        .Where(code => code is not (ErrorCode.None or ErrorCode.OperationNotAttempted))
        .OrderBy(IsUnknownTopic)
        .FirstOrDefault();

    public static bool IsUnknownTopic(ErrorCode code) =>
        code is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId;

    /// <summary>The version negotiated with the coordinator; null while there is no connection.</summary>
    public short? VersionOf(ApiKey api) => _connection?.VersionOf(api);

    /// <summary>Returns the first response that has no error, or one that is not retriable.</summary>
    /// <exception cref="RequestException">There was none in time. The message names the last error.</exception>
    public async Task<TResponse> CallAsync<TResponse>(
        IRequestFor<TResponse> request, Func<TResponse, ErrorCode> codeOf, CallOptions call, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        TimeSpan timeout = call.Timeout ?? options.OperationTimeout;
        long deadline = Deadlines.After(options, timeout);
        Backoff backoff = new(options);
        for (int attempt = 1, unknownTopic = 0; ; attempt++)
        {
            try
            {
                TResponse response = await SendAsync(request, call, deadline, token).ConfigureAwait(false);
                ErrorCode code = codeOf(response);
                bool isDeleted = IsUnknownTopic(code) && ++unknownTopic > UnknownTopicRetries;
                return Retriable.Is(code) && !isDeleted
                    ? throw new RequestException(code, $"{request.ApiKey} failed")
                    : response;
            }
            catch (Exception e) when (Retriable.Is(e))
            {
                _connection = null;
                call.OnRetry?.Invoke();
                if (Deadlines.HasPassed(options, deadline))
                {
                    string what = $"{Subject}: {request.ApiKey} did not succeed within {timeout.TotalSeconds:0.#} s";
                    throw new RequestException(ErrorCode.RequestTimedOut, what, e.Message, e);
                }

                // The first few retries are routine: an election, or the creation of the internal topic.
                if (attempt == 10)
                    _log.CoordinatorRetrying(Subject, e.Message);
                options.ReportWait($"the coordinator of {Subject}", e.Message);
            }

            await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    private async Task<TResponse> SendAsync<TResponse>(
        IRequestFor<TResponse> request, CallOptions call, long deadline, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        HostAndPort address =
            _connection is { IsBroken: false } last ? last.Address : await FindAsync(token).ConfigureAwait(false);
        BrokerConnection connection =
            await WatchAsync(address, _pool.GetAsync(address, token), token).ConfigureAwait(false);
        (_connection, TransactionVersion) = (connection, connection.TransactionVersion);

        TimeSpan left = options.Clock.GetElapsedTime(Math.Min(options.Clock.GetTimestamp(), deadline), deadline);
        TimeSpan timeout = left < options.RequestTimeout ? left + options.SilenceLimit : options.RequestTimeout;
        Task<TResponse> response =
            connection.SendAsync(request, call.MaxVersion ?? short.MaxValue, timeout + call.BrokerWait, token);
        return await WatchAsync(connection.Address, response, token).ConfigureAwait(false);
    }

    /// <summary>Waits for a broker only while it is the coordinator: a paused broker closes no connection.</summary>
    private async Task<T> WatchAsync<T>(HostAndPort address, Task<T> pending, CancellationToken token)
    {
        while (true)
        {
            await ((Task)pending).WaitAsync(2 * options.SilenceLimit, options.Clock, token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (pending.IsCompleted || token.IsCancellationRequested)
                return await pending.ConfigureAwait(false);

            Task<HostAndPort> lookup = FindAsync(token).Observed();
            await Task.WhenAny(pending, lookup).ConfigureAwait(false);
            if (!pending.IsCompleted && lookup.Exception is null && !lookup.IsCanceled && lookup.Result != address)
            {
                UnreachableException moved = new($"{address} does not respond and is no longer the coordinator");
                _ = pending.Observed();
                _pool.GiveUp(address, moved);
                throw moved;
            }
        }
    }

    private async Task<HostAndPort> FindAsync(CancellationToken token)
    {
        FindCoordinatorRequest request = new() { KeyType = keyType, CoordinatorKeys = { key } };
        FindCoordinatorResponse response = await metadata.AskAnyAsync(request, token).ConfigureAwait(false);
        FindCoordinatorResponse.Coordinator found = response.Coordinators.Single();
        AdminClient.ThrowIfFailed(found.ErrorCode, $"{Subject} has no coordinator", found.ErrorMessage);
        return new HostAndPort(found.Host, found.Port);
    }
}

/// <param name="Timeout">How long to retry; null for the client's operation timeout.</param>
/// <param name="BrokerWait">How long a healthy coordinator may hold the request.</param>
/// <param name="MaxVersion">The highest version to send.</param>
/// <param name="OnRetry">Called after each failed attempt, which may have taken effect.</param>
internal readonly record struct CallOptions(
    TimeSpan? Timeout = null, TimeSpan BrokerWait = default, short? MaxVersion = null, Action? OnRetry = null);
