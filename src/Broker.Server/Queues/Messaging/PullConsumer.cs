using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// One request of a worker that keeps no connection. Its locks are timed, and it can settle them through any broker, so
/// no broker keeps a table of its messages. Thread-safe.
/// </summary>
internal sealed class PullConsumer(
    ICallerSession session, CallContext caller, string protocol, ConsumerRegistry consumers, string group)
{
    /// <summary>A user's requests with the same name are one consumer. With null, each request is one.</summary>
    public string? Name { get; init; }

    /// <summary>See <see cref="ConsumerSpec.IsExclusive"/>. It needs a name.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>The caller must be authorized for the group, among whose consumers it is then listed.</summary>
    /// <param name="gone">Cancelled if the worker disconnects. Its records then return uncounted.</param>
    public async Task<FetchResult> ReceiveAsync(Destination topic, FetchOptions options, CancellationToken gone)
    {
        session.Identify(IsExclusive ? ConsumerTraits.Exclusive : ConsumerTraits.None, Name);
        using IDisposable listing = consumers.List(group, protocol, caller, lingers: true);
        FetchResult result = await session.ReceiveAsync(topic, group, options, gone);
        if (!gone.IsCancellationRequested)
            return result;
        await SettleAsync([.. result.Records.Select(each => each.Receipt)], Settlement.Return);
        return result with { Records = [] };
    }

    /// <returns>Per receipt, null or the error.</returns>
    public Task<RouteError?[]> SettleAsync(IReadOnlyList<Receipt> receipts, Settlement outcome) =>
        session.AcknowledgeAsync(group, receipts, outcome);
}
