using Broker.Client.Consuming;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Queues.Consuming;

/// <summary>The retried failures of a share session and of its partitions. Guarded by the state's lock.</summary>
/// <remarks>
/// A response omits a partition that has no records, but also one that the broker did not read because others filled
/// the response. So a partition's failures end only with proof of a read, or when they have stopped for some time.
/// </remarks>
internal sealed class FetchFailures(TimeProvider clock)
{
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(TopicId, int), FailedFetches> _ofPartitions = [];
    private FailedFetches? _ofSession;

    public static bool IsRetried(ErrorCode code) => Retriable.Is(code) || code is ErrorCode.ShareSessionNotFound
        or ErrorCode.InvalidShareSessionEpoch or ErrorCode.ShareSessionLimitReached or ErrorCode.FencedStateEpoch;

    public void OnFailedRequest(string cause) => _ofSession = FailedFetches.After(_ofSession, clock, cause);

    /// <param name="fetched">The partitions of a fetch. Null for a claim, which reads nothing.</param>
    public void OnResponse(IReadOnlyDictionary<(TopicId, int), SessionPartition>? fetched, AcquiredRecords[] results)
    {
        _ofSession = null;
        if (_ofPartitions.Count > 0)
            RemoveEnded(fetched, results);
        foreach ((SessionPartition partition, var data, _, _) in results)
        {
            if (!IsRetried(data.ErrorCode))
                continue;
            string cause = data.ErrorMessage ?? ErrorText.MessageFor(data.ErrorCode);
            FailedFetches? earlier = _ofPartitions.GetValueOrDefault(partition.Key);
            _ofPartitions[partition.Key] = FailedFetches.After(earlier, clock, cause);
        }
    }

    /// <summary>Null unless the partition has failed for longer than the limit.</summary>
    public string? Describe(SessionPartition partition, TimeSpan limit) =>
        _ofSession?.Describe($"{partition.Name}", clock, limit)
        ?? (_ofPartitions.TryGetValue(partition.Key, out FailedFetches? own) && !HasStopped(own)
            ? own.Describe($"{partition.Name}", clock, limit)
            : null);

    private void RemoveEnded(IReadOnlyDictionary<(TopicId, int), SessionPartition>? fetched, AcquiredRecords[] results)
    {
        var byKey = results.ToLookup(each => each.Partition.Key);
        bool visitedAll = fetched is not null && results.All(each => each.Locks.Count == 0);
        foreach (((TopicId, int) key, FailedFetches failures) in _ofPartitions)
        {
            bool wasRead = byKey[key].Any(each => each.Locks.Count > 0) || (visitedAll && fetched!.ContainsKey(key)
                && byKey[key].All(each => each.Data.ErrorCode == ErrorCode.None));
            if (wasRead || HasStopped(failures))
                _ofPartitions.Remove(key);
        }
    }

    private bool HasStopped(FailedFetches failures) => clock.GetElapsedTime(failures.Last) > QuietTime;
}
