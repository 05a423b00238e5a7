using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Administration;

/// <summary>Routes admin requests that are safe to repeat, and retries them for the operation timeout.</summary>
internal sealed class AdminRequests(ClientOptions options, ConnectionPool pool, MetadataCache metadata)
{
    private readonly LeaderWatch _leaders = new(options, pool, metadata);

    public TimeProvider Clock => options.Clock;

    public async Task<TResponse> ToLeaderAsync<TResponse>(
        TopicPartition partition,
        IRequestFor<TResponse> request,
        Func<TResponse, ErrorCode> codeOf,
        CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        string failed = $"{partition}: {request.ApiKey} failed";
        ClusterSnapshot known = await metadata
            .ThroughOutageAsync(each => metadata.RefreshAsync([partition.Topic], each), null, token)
            .ConfigureAwait(false);
        if (known.LeaderOf(partition) is null)
        {
            throw new RequestException(
                known.Errors.GetValueOrDefault(partition.Topic, ErrorCode.UnknownTopicOrPartition), failed);
        }

        return await RetryAsync(SendAsync, token).ConfigureAwait(false);

        async Task<TResponse> SendAsync()
        {
            HostAndPort leader = metadata.Current.AddressOfLeader(partition)
                ?? throw new RequestException(ErrorCode.LeaderNotAvailable, failed);
            TResponse response = await _leaders.AskAsync(leader, [partition], request, TimeSpan.Zero, token)
                .ConfigureAwait(false);
            AdminClient.ThrowIfFailed(codeOf(response), failed, null);
            return response;
        }
    }

    public async Task<TResponse[]> ToAllBrokersAsync<TResponse>(
        IRequestFor<TResponse> request, Func<TResponse, ErrorCode> codeOf, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        await metadata.RefreshThroughOutageAsync(null, token).ConfigureAwait(false);
        return await RetryAsync(() => Task.WhenAll(metadata.Current.Brokers.Values.Select(SendAsync)), token)
            .ConfigureAwait(false);

        async Task<TResponse> SendAsync(HostAndPort broker)
        {
            BrokerConnection connection = await pool.GetAsync(broker, token).ConfigureAwait(false);
            TResponse response =
                await connection.SendAsync(request, options.RequestTimeout, token).ConfigureAwait(false);
            AdminClient.ThrowIfFailed(codeOf(response), $"{broker}: {request.ApiKey} failed", null);
            return response;
        }
    }

    public async Task<TResponse> ToTransactionCoordinatorAsync<TResponse>(
        string id, IRequestFor<TResponse> request, Func<TResponse, ErrorCode> codeOf, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        CoordinatorChannel channel = new(options, metadata, id, CoordinatorChannel.Transaction);
        await using (channel.ConfigureAwait(false))
        {
            TResponse response = await channel.CallAsync(request, codeOf, default, token).ConfigureAwait(false);
            AdminClient.ThrowIfFailed(codeOf(response), $"transactional id '{id}': {request.ApiKey} failed", null);
            return response;
        }
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken token)
    {
        Backoff backoff = new(options);
        long deadline = Deadlines.After(options, options.OperationTimeout);
        while (true)
        {
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (Exception e) when (Retriable.Is(e) && !Deadlines.HasPassed(options, deadline))
            {
                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
                await metadata.RefreshThroughOutageAsync(deadline, token).ConfigureAwait(false);
            }
        }
    }
}
