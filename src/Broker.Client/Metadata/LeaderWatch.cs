using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Metadata;

/// <summary>
/// Waits for the answer of a leader no longer than it leads. A broker that was halted or cut off does not say that it
/// is replaced, and its connections stay open, so others are asked. An answer that is late while nobody else leads is
/// waited for: to ask again would only add to what holds it up. Any thread.
/// </summary>
internal sealed class LeaderWatch(ClientOptions options, ConnectionPool pool, MetadataCache metadata)
{
    /// <summary>Asks, and waits like that.</summary>
    /// <exception cref="UnreachableException">The connection broke, or the leader was replaced.</exception>
    public Task<TResponse> AskAsync<TResponse>(
        HostAndPort leader,
        IEnumerable<TopicPartition> partitions,
        IRequestFor<TResponse> request,
        TimeSpan mayTake,
        CancellationToken token)
        where TResponse : class, IResponse, new() => WaitAsync(
            leader,
            partitions,
            mayTake,
            async giveUp =>
            {
                BrokerConnection connection = await pool.GetAsync(leader, giveUp).ConfigureAwait(false);
                return await connection
                    .SendAsync(request, options.RequestTimeout + mayTake, giveUp)
                    .ConfigureAwait(false);
            },
            token);

    /// <param name="leader">Who is asked.</param>
    /// <param name="partitions">For what. Looked at only when the answer is late.</param>
    /// <param name="mayTake">How long the broker may take although all is well.</param>
    /// <param name="ask">Asks it. Has ended, and touches no buffer any more, when this method ends.</param>
    /// <param name="token">Gives it up.</param>
    /// <exception cref="UnreachableException">The leader was replaced, or whatever
    /// <paramref name="ask"/> says.</exception>
    public async Task<TResponse> WaitAsync<TResponse>(
        HostAndPort leader,
        IEnumerable<TopicPartition> partitions,
        TimeSpan mayTake,
        Func<CancellationToken, Task<TResponse>> ask,
        CancellationToken token)
    {
        using CancellationTokenSource givingUp = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task<TResponse> answer = ask(givingUp.Token);
        TimeSpan patience = mayTake + options.SilenceLimit;
        while (!await EndsAsync(answer, patience).ConfigureAwait(false))
        {
            // The response may arrive while the metadata request waits for another broker.
            Task<bool> isReplaced = IsReplacedAsync(leader, partitions, token).Observed();
            await Task.WhenAny(answer, isReplaced).ConfigureAwait(false);
            if (!answer.IsCompleted && await isReplaced.ConfigureAwait(false))
            {
                return await GiveUpAsync(leader, answer, givingUp, token).ConfigureAwait(false);
            }

            patience = options.SilenceLimit;
        }

        return await answer.ConfigureAwait(false);
    }

    /// <summary>Whether the answer came in that time, or failed.</summary>
    private async Task<bool> EndsAsync(Task answer, TimeSpan patience)
    {
        await answer.WaitAsync(patience, options.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.IsCompleted;
    }

    private async Task<bool> IsReplacedAsync(
        HostAndPort leader, IEnumerable<TopicPartition> partitions, CancellationToken token)
    {
        try
        {
            ClusterSnapshot now = await metadata.RefreshAsync(token).ConfigureAwait(false);
            HostAndPort?[] leaders = [.. partitions.Select(now.AddressOfLeader)];
            if (leaders.Length > 0 && leaders.All(next => next is null || next == leader))
                return false;

            // A partition with a new leader does not wait for the others to get one. But a broker that is only slow
            // keeps its connection while it leads any of them, because closing that loses locks and repeats writes.
            return !leaders.Contains(leader) || !await pool.RespondsAsync(leader, token).ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is UnreachableException or RequestException or OperationCanceledException or ObjectDisposedException)
        {
            return false; // nobody knows of another one; or the answer is no longer waited for, and ends by that
        }
    }

    /// <summary>
    /// Ends the connection, too: whatever else waits for it waits in vain, and nothing more may be sent from buffers
    /// that will be used anew.
    /// </summary>
    private async Task<TResponse> GiveUpAsync<TResponse>(
        HostAndPort leader, Task<TResponse> answer, CancellationTokenSource givingUp, CancellationToken token)
    {
        UnreachableException silent = new($"{leader} is not responding, and its partitions have new leaders");
        pool.GiveUp(leader, silent);
        await givingUp.CancelAsync().ConfigureAwait(false);
        try
        {
            return await answer.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw silent;
        }
    }
}
