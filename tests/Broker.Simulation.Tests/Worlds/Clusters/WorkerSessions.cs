using System.Runtime.CompilerServices;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;

namespace Broker.Simulation.Tests.Worlds.Clusters;

internal enum LockLifetime
{
    Timed,
    Session,
}

/// <summary>Keeps the unsettled messages of sessions that a test drives call by call, without a consumer.</summary>
internal static class WorkerSessions
{
    private static readonly ConditionalWeakTable<ICallerSession, UnsettledMessages?> Tables = [];

    public static ICallerSession OpenWorker(this IRouter router, CallContext caller, LockLifetime locks)
    {
        UnsettledMessages? table = locks == LockLifetime.Session ? new() : null;
        ICallerSession session = router.Open(caller, table);
        Tables.Add(session, table);
        return session;
    }

    public static async Task<RouteError?[]> SettleAsync(
        this ICallerSession session, string group, IReadOnlyList<Receipt> receipts, Settlement outcome)
    {
        HashSet<Receipt> named = [.. receipts.Select(each => each with { Error = null })];
        Tables.TryGetValue(session, out UnsettledMessages? table);
        Delivery[] settled = table?.FindAll(each => named.Contains(each.Receipt)) ?? [];
        RouteError?[] errors = await session.AcknowledgeAsync(group, receipts, outcome);
        Array.ForEach(settled, each => table!.Remove(each));
        return errors;
    }
}
