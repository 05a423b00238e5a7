using Broker.Client;
using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.HttpApi.Records;

/// <summary>Sends one request to each leader of some partitions, all at once.</summary>
internal sealed class LeaderRequests(BrokerClient client, string topic, CancellationToken token)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    private readonly LeaderWatch _watch = new(client.Options, client.Connections, client.MetadataCache);

    /// <summary>Leaves out partitions without a leader.</summary>
    public IGrouping<HostAndPort, int>[] ByLeader(IEnumerable<int> partitions)
    {
        ClusterSnapshot snapshot = client.MetadataCache.Current;
        return
        [
            .. from partition in partitions
               let leader = snapshot.AddressOfLeader(new TopicPartition(topic, partition))
               where leader is not null
               group partition by leader!.Value,
        ];
    }

    /// <summary>Long-polls the leaders until the first responds. Leaves out those that are unreachable.</summary>
    public async Task<TResponse[]> PollAsync<TResponse>(
        IGrouping<HostAndPort, int>[] leaders, Func<IEnumerable<int>, IRequestFor<TResponse>> create, TimeSpan wait)
        where TResponse : class, IResponse, new()
    {
        Task<TResponse?>[] polls = Array.ConvertAll(leaders, leader => SendAsync(leader, create(leader), wait));
        if (wait > TimeSpan.Zero && polls.Length > 1)
        {
            // A request of another API ends a long poll on the same connection.
            await Task.WhenAny(polls);
            await Task.WhenAll(leaders.Where((_, index) => !polls[index].IsCompleted)
                .Select(leader => SendAsync(leader, new DescribeClusterRequest(), TimeSpan.Zero)));
        }

        return [.. (await Task.WhenAll(polls)).OfType<TResponse>()];
    }

    /// <summary>Null if the leader is unreachable; it may have handled the request.</summary>
    public async Task<TResponse?> SendAsync<TResponse>(
        IGrouping<HostAndPort, int> leader, IRequestFor<TResponse> request, TimeSpan wait)
        where TResponse : class, IResponse, new()
    {
        try
        {
            return await _watch.WaitAsync(
                leader.Key, leader.Select(index => new TopicPartition(topic, index)), wait, ExchangeAsync, token);
        }
        catch (UnreachableException)
        {
            return null;
        }

        async Task<TResponse> ExchangeAsync(CancellationToken replaced)
        {
            BrokerConnection connection = await client.Connections.GetAsync(leader.Key, replaced);
            return await connection.SendAsync(request, wait + ResponseTimeout, replaced);
        }
    }

    /// <summary>Pauses after a failure, and finds the current leaders.</summary>
    public async Task RefreshAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(50), token);
        await client.MetadataCache.RefreshAsync(token);
    }
}
