using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Metadata;

/// <summary>
/// Sends a request that any broker can serve to the majority's side of a network partition. A broker that is cut off
/// says so in its metadata, which is then used only if no broker beyond the split knows better. Thread-safe.
/// </summary>
internal sealed class MajoritySearch(ClientOptions options, ConnectionPool pool)
{
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Keeps the last survivor usable, whose peers never respond.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan AvoidanceTime = TimeSpan.FromMinutes(1);

    private readonly FirstAnswer _anyBroker = new(options, pool);
    private volatile Outcome _last = new([], 0);

    /// <summary>Whether a recent search found this broker cut off or unreachable.</summary>
    public bool Avoids(HostAndPort address) =>
        _last is var last && last.Avoided.Contains(address) && !Deadlines.HasPassed(options, last.ExpiresAt);

    /// <exception cref="UnreachableException">No broker responded.</exception>
    public async Task<TResponse> AskAsync<TResponse>(
        IEnumerable<HostAndPort> addresses, IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        var metadata = request as MetadataRequest;
        metadata?.IncludeBeyondSplit = true;
        metadata?.IncludeLineage = true;
        TResponse response = await _anyBroker.AskAsync(addresses, request, token).ConfigureAwait(false);
        return response is MetadataResponse { BeyondSplit.Count: > 0 } stale
            ? await SearchAsync(metadata!, stale, token).ConfigureAwait(false) as TResponse ?? response
            : response;
    }

    /// <summary>A partition with most of its replicas in the minority is led there, unknown to the majority.</summary>
    private static void KeepMinorityLeaders(MetadataResponse stale, MetadataResponse current)
    {
        var near = stale.Brokers.Where(each => !stale.BeyondSplit.Contains(each.NodeId))
            .ToDictionary(each => each.NodeId);
        var led =
            from topic in current.Topics
            join old in stale.Topics on topic.TopicId equals old.TopicId
            from pair in topic.Partitions.Zip(old.Partitions)
            where near.ContainsKey(pair.Second.LeaderId) && pair.Second.LeaderEpoch >= pair.First.LeaderEpoch
            where 2 * pair.First.ReplicaNodes.Count(near.ContainsKey) > pair.First.ReplicaNodes.Count
            select pair;
        foreach (var (partition, known) in led)
        {
            (partition.LeaderId, partition.LeaderEpoch) = (known.LeaderId, known.LeaderEpoch);
            partition.ErrorCode = known.ErrorCode;
            if (current.Brokers.All(each => each.NodeId != known.LeaderId))
                current.Brokers.Add(near[known.LeaderId]);
        }
    }

    private async Task<MetadataResponse?> SearchAsync(
        MetadataRequest request, MetadataResponse stale, CancellationToken token)
    {
        if (_last.RetryAt is { } retryAt && !Deadlines.HasPassed(options, retryAt))
            return null;

        ILookup<bool, HostAndPort> isBeyond = stale.Brokers.ToLookup(
            each => stale.BeyondSplit.Contains(each.NodeId), each => new HostAndPort(each.Host, each.Port));
        using CancellationTokenSource timeout = new(SearchTimeout, options.Clock);
        Task<MetadataResponse>[] attempts = [.. isBeyond[true].Select(
            address => _anyBroker.AskAsync([address], request, token).Observed().WaitAsync(timeout.Token).Observed())];
        long expiry = Deadlines.After(options, AvoidanceTime);
        List<MetadataResponse> otherSides = [];
        await foreach (Task<MetadataResponse> attempt in Task.WhenEach(attempts).ConfigureAwait(false))
        {
            MetadataResponse? current = attempt.IsCompletedSuccessfully ? await attempt.ConfigureAwait(false) : null;
            if (current is null || current.ClusterId != stale.ClusterId)
                continue;

            if (current.BeyondSplit.Count == 0)
            {
                _last = new([.. isBeyond[false]], expiry);
                KeepMinorityLeaders(stale, current);
                return current;
            }

            otherSides.Add(current);
        }

        token.ThrowIfCancellationRequested();

        // No side has the metadata quorum, but each may lead partitions.
        otherSides.ForEach(other => KeepMinorityLeaders(other, stale));
        long? retry = otherSides.Count == 0 ? Deadlines.After(options, PauseAfterFailure) : null;
        _last = new([.. isBeyond[true]], expiry, retry);
        return null;
    }

    private sealed record Outcome(HashSet<HostAndPort> Avoided, long ExpiresAt, long? RetryAt = null);
}
