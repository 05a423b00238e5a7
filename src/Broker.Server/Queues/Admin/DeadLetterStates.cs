using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Reads and changes the state of single dead letters. A topic without such state, for which only the position of the
/// redrive group counts, has no settled records and ignores changes. The caller authorizes. Thread-safe.
/// </summary>
internal sealed class DeadLetterStates(ShareStates states)
{
    /// <exception cref="AdminException">The partition has no reachable leader.</exception>
    public Task<LetterReport> SendAsync(
        CallContext call, Destination topic, int partition, LetterAction action, params LetterRange[] ranges) =>
        SendAsync(call, topic, partition, new LetterRequest(action, ranges));

    /// <exception cref="AdminException">The partition has no reachable leader.</exception>
    public async Task<LetterReport> SendAsync(CallContext call, Destination topic, int partition, LetterRequest request)
    {
        if (!topic.Kind.HoldsDeadLetters || request.Ranges.All(range => range.First >= range.End))
            return new(request.Ranges.Sum(range => Math.Max(0, range.End - range.First)), []);

        StateOperation.Letters operation = new(request);
        return await states.RunAsync(call, "", [new(topic.Id, partition)], operation) is [{ Letters: { } report }]
            ? report
            : throw new AdminException(
                ErrorCode.LeaderNotAvailable, $"{topic.Name}-{partition} has no reachable leader");
    }

    /// <summary>For a change that is needed even if the caller has left. False without a reachable leader.</summary>
    public async Task<bool> TrySendAsync(CallContext call, Destination topic, int partition, LetterRequest request) =>
        await SendAsync(call with { Cancellation = AuditLog.Uncancelled }, topic, partition, request)
            .FailureAsync() is null;
}
