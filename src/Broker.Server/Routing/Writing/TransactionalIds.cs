using Broker.Model;
using Broker.Server.Configuration.Live;
using Broker.Server.Coordination;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Routing.Writing;

/// <summary>
/// This broker's pool of transactional ids, one per concurrent transaction. They are reused, also after a restart, and
/// initializing one aborts the transaction that its last user left open. Thread-safe.
/// </summary>
internal sealed class TransactionalIds(LeaderCalls leaders, InternalTopic log, LiveOptions options)
{
    /// <summary>After this time an idle id is initialized again, because its coordinator may have expired it.</summary>
    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Stack<(Lease Lease, long Since)> _idle = new();
    private int _count;

    /// <param name="name">An id outside the pool, whose previous user is fenced.</param>
    public async Task<Routed<Lease>> RentAsync(CallContext caller, TimeSpan timeout, string? name = null)
    {
        TimeSpan max = options.At(leaders.Cluster.Image).Transactions.MaxTimeout;
        timeout = TimeSpan.FromMilliseconds(Math.Clamp(timeout.TotalMilliseconds, 1, max.TotalMilliseconds));
        string id;
        lock (_gate)
        {
            if (name is not null)
                id = name;
            else if (!_idle.TryPop(out var idle))
                id = $"__routed-{leaders.Cluster.Self}-{_count++}";
            else if (idle.Lease.Timeout == timeout && leaders.Deadlines.Since(idle.Since) < MaxIdle)
                return new(idle.Lease, null);
            else
                id = idle.Lease.Claim.Id;
        }

        var unused = new Lease(new TransactionClaim(id, ProducerId.None, -1, Joins: true), TimeSpan.Zero, name is null);
        PartResult result = await leaders.CoordinateAsync(log, new InitTransactionCall(caller, unused.Claim, timeout));
        if (result.Failure is not { } error)
            return new(unused with { Claim = ((TransactionResult)result).Next!.Value, Timeout = timeout }, null);
        Return(unused);
        return error;
    }

    /// <summary>Ends the transaction, and takes back its id.</summary>
    public async Task<RouteError?> EndAsync(CallContext caller, Lease lease, bool commit)
    {
        PartResult result = await leaders.CoordinateAsync(log, new EndTransactionCall(caller, lease.Claim, commit));
        if (result.Failure is not { } error)
        {
            Return(lease with { Claim = ((TransactionResult)result).Next!.Value });
            return null;
        }

        // A coordinator can fail after its decision is stored, and it reports a stored commit to a retry.
        Return(lease with { Timeout = TimeSpan.Zero });
        return error with { MayHaveSucceeded = error.MayHaveSucceeded || result.IsRetriable };
    }

    /// <summary>Takes back an id under which nothing was written.</summary>
    public void Return(Lease lease)
    {
        if (!lease.IsPooled)
            return;
        lock (_gate)
            _idle.Push((lease, leaders.Deadlines.Now));
    }

    /// <param name="Timeout">Zero if the id must be initialized before its next use.</param>
    public sealed record Lease(TransactionClaim Claim, TimeSpan Timeout, bool IsPooled);
}
