using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore.Relay;

/// <summary>
/// Elects one relay among an application's instances. A standby takes over once it has seen no renewal for the lease's
/// duration, so clocks need not agree. Order does not depend on the lease: see <see cref="BatchPublisher"/>.
/// </summary>
internal sealed class RelayLease(Database database, TimeSpan duration, TimeProvider clock)
{
    private readonly Guid _instance = Guid.NewGuid();
    private (long Version, long At) _seen = (-1, 0);
    private volatile bool _isHeld;

    public bool IsHeld => _isHeld;

    /// <summary>Known once the lease is held.</summary>
    public Guid OutboxId { get; private set; }

    /// <summary>Null until a relay has run on the database.</summary>
    public Task<Guid?> FindOutboxIdAsync(CancellationToken token) => database.RunAsync(async context =>
        (await Database.RowsOf<OutboxLease>(context).SingleOrDefaultAsync(token).ConfigureAwait(false))?.OutboxId);

    /// <summary>Acquires or renews the lease if possible. One caller at a time.</summary>
    public async Task RenewAsync(CancellationToken token) => _isHeld = await database.RunAsync(async context =>
    {
        IQueryable<OutboxLease> leases = Database.RowsOf<OutboxLease>(context);
        OutboxLease? lease = await leases.SingleOrDefaultAsync(token).ConfigureAwait(false);
        if (lease is null)
        {
            lease = context.Add(new OutboxLease { Id = 1, OutboxId = Guid.NewGuid() }).Entity;
            await context.SaveChangesAsync(token).ConfigureAwait(false);
        }

        if (lease.Version != _seen.Version)
            _seen = (lease.Version, clock.GetTimestamp());
        if (lease.Owner is not null && lease.Owner != _instance && clock.GetElapsedTime(_seen.At) < duration)
            return false;

        OutboxId = lease.OutboxId;
        int updated = await leases.Where(row => row.Version == lease.Version).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Owner, _instance).SetProperty(row => row.Version, lease.Version + 1),
            token).ConfigureAwait(false);
        return updated == 1;
    }).ConfigureAwait(false);

    /// <summary>Lets another instance take over without waiting.</summary>
    public Task ReleaseAsync(CancellationToken token)
    {
        _isHeld = false;
        return database.RunAsync(context => Database.RowsOf<OutboxLease>(context).Where(row => row.Owner == _instance)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Owner, (Guid?)null), token));
    }
}
