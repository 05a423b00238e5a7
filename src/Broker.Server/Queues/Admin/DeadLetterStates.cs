using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Reads and changes the state of single dead letters. A topic without such state, for which only the position of the
/// redrive group counts, has no settled records and ignores changes. The caller authorizes. Thread-safe.
/// </summary>
internal sealed class DeadLetterStates(IClusterView cluster, ShareStates states)
{
    public bool AreKeptFor(Destination topic) =>
        topic.IsDeadLetterTopic && cluster.Image.Level >= FeatureLevel.QueuePolicies;

    /// <exception cref="AdminException">The partition has no reachable leader.</exception>
    public async Task<LetterReport> SendAsync(
        CallContext call, Destination topic, int partition, LetterAction action, params LetterRange[] ranges)
    {
        if (!AreKeptFor(topic) || ranges.All(range => range.First >= range.End))
            return new(ranges.Sum(range => Math.Max(0, range.End - range.First)), []);

        (PartitionId, LetterRequest) request = (new(topic.Id, partition), new(action, ranges));
        return await states.LettersAsync([request], call.Timeout, call.Cancellation) is [{ Letters: { } report }]
            ? report
            : throw new AdminException(
                ErrorCode.LeaderNotAvailable, $"{topic.Name}-{partition} has no reachable leader");
    }
}
