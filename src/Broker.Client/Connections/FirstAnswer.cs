using System.Runtime.ExceptionServices;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Connections;

/// <summary>
/// Puts a question that every broker can answer to one after another until one does. Whoever is silent for
/// <see cref="ClientOptions.SilenceLimit"/> does not hold it up: the next one is asked as well, and the first answer
/// counts.
/// </summary>
internal sealed class FirstAnswer(ClientOptions options, ConnectionPool pool)
{
    /// <exception cref="UnreachableException">None of them answered.</exception>
    public async Task<TResponse> AskAsync<TResponse>(
        IEnumerable<HostAndPort> addresses, IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        Queue<HostAndPort> next = new(addresses);
        List<Task<TResponse>> asked = [];
        Exception? last = null;
        while (next.Count > 0 || asked.Count > 0)
        {
            if (next.TryDequeue(out HostAndPort address))
            {
                asked.Add(AskAsync(address, request, token).Observed());
            }

            if (await FirstAsync(asked, mayWait: next.Count == 0, token).ConfigureAwait(false) is not { } ended)
            {
                continue;
            }

            asked.Remove(ended);
            try
            {
                return await ended.ConfigureAwait(false);
            }
            catch (Exception e) when (e is UnreachableException or RequestException)
            {
                // One broker may have a bad certificate. If none responds, that says more than a refused connection.
                last = last as RequestException ?? e;
            }
        }

        if (last is not null)
            ExceptionDispatchInfo.Throw(last);
        throw new UnreachableException("no broker address is known; check the bootstrap servers");
    }

    private async Task<TResponse> AskAsync<TResponse>(
        HostAndPort address, IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        BrokerConnection connection = await pool.GetForLookupAsync(address, token).ConfigureAwait(false);
        return await connection.SendAsync(request, options.RequestTimeout, token).ConfigureAwait(false);
    }

    /// <summary>The first that ended, well or not; null if none did in time.</summary>
    private async Task<Task<TResponse>?> FirstAsync<TResponse>(
        List<Task<TResponse>> asked, bool mayWait, CancellationToken token)
    {
        Task<Task<TResponse>> first = Task.WhenAny(asked);
        try
        {
            return await first
                .WaitAsync(mayWait ? Timeout.InfiniteTimeSpan : options.SilenceLimit, options.Clock, token)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
