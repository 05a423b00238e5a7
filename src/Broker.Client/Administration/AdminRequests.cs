using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <summary>Routes admin requests that are safe to repeat, and retries them for the operation timeout.</summary>
internal sealed class AdminRequests(ClientOptions options, ConnectionPool pool, MetadataCache metadata)
{
    private const string TransactionLog = "__transaction_state";
    private const long LatestOffset = -1;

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

    /// <summary>The transactional ids of every coordinator. Fails rather than omit those of one.</summary>
    public async Task<List<TransactionListing>> ListAllTransactionsAsync(CancellationToken token)
    {
        const string Failed = "cannot determine which transactions hang";
        try
        {
            return await RetryAsync(ListAsync, token).ConfigureAwait(false);
        }
        catch (Exception e) when (Retriable.Is(e))
        {
            throw new RequestException(
                ErrorCode.CoordinatorNotAvailable,
                Failed,
                $"a partition of {TransactionLog} has no reachable leader; retry when no partition is offline",
                e);
        }

        async Task<List<TransactionListing>> ListAsync()
        {
            ClusterSnapshot known = await metadata.RefreshAsync([TransactionLog], token).ConfigureAwait(false);
            if (!known.Topics.TryGetValue(TransactionLog, out TopicSnapshot? log))
            {
                ErrorCode error = known.Errors.GetValueOrDefault(TransactionLog, ErrorCode.LeaderNotAvailable);
                return error == ErrorCode.UnknownTopicOrPartition
                    ? []
                    : throw new RequestException(error, $"{Failed}: describing {TransactionLog} failed");
            }

            List<TransactionListing> listed = [];
            foreach (var led in Enumerable.Range(0, log.Leaders.Length).GroupBy(index => log.Leaders[index].Broker))
            {
                HostAndPort leader = known.AddressOfLeader(new(TransactionLog, led.First()))
                    ?? throw new RequestException(ErrorCode.LeaderNotAvailable, $"{TransactionLog}-{led.First()}");
                listed.AddRange(await ListAsLeaderAsync(leader, log, led, token).ConfigureAwait(false));
            }

            return listed;
        }
    }

    /// <summary>
    /// A broker silently omits the partitions that it does not lead, so it must confirm afterwards that it still leads
    /// them in the same epochs.
    /// </summary>
    private async Task<IEnumerable<TransactionListing>> ListAsLeaderAsync(
        HostAndPort leader, TopicSnapshot log, IEnumerable<int> partitions, CancellationToken token)
    {
        BrokerConnection connection = await pool.GetAsync(leader, token).ConfigureAwait(false);
        ListTransactionsResponse listed = await connection
            .SendAsync(new ListTransactionsRequest(), options.RequestTimeout, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(listed.ErrorCode, $"{leader}: {ApiKey.ListTransactions} failed", null);

        // Without an epoch in the request, the leader first confirms its leadership with a majority.
        ListOffsetsRequest request = new();
        ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
        topic.Name = log.Name;
        foreach (int index in partitions)
            topic.Partitions.Add(new() { PartitionIndex = index, CurrentLeaderEpoch = -1, Timestamp = LatestOffset });
        ListOffsetsResponse ends =
            await connection.SendAsync(request, options.RequestTimeout, token).ConfigureAwait(false);
        foreach (ListOffsetsResponse.ListOffsetsPartitionResponse end in ends.Topics.Single().Partitions)
        {
            string failed = $"{log.Name}-{end.PartitionIndex}: {request.ApiKey} failed";
            AdminClient.ThrowIfFailed(end.ErrorCode, failed, null);
            if (end.LeaderEpoch != log.Leaders[end.PartitionIndex].Epoch.Value)
                throw new RequestException(ErrorCode.FencedLeaderEpoch, failed);
        }

        return listed.TransactionStates
            .Select(each => new TransactionListing(each.TransactionalId, each.TransactionState, each.ProducerId));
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
                options.ReportWait("the cluster", e.Message);
                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
                await metadata.RefreshThroughOutageAsync(deadline, token).ConfigureAwait(false);
            }
        }
    }
}
