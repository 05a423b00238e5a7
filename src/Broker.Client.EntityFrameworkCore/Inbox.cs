using System.Security.Cryptography;
using System.Text;
using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore;

internal sealed class Inbox(ClientOptions client) : IInbox
{
    public Task<bool> ApplyOnceAsync(
        DbContext context, string consumer, string id, Func<Task> apply, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentException.ThrowIfNullOrEmpty(consumer);
        ArgumentException.ThrowIfNullOrEmpty(id);
        ArgumentNullException.ThrowIfNull(apply);

        // A rollback detaches all entities. A retry would change them without saving, and still commit the id.
        if (context.ChangeTracker.Entries().Any() || context.Database.CurrentTransaction is not null)
        {
            throw new InvalidOperationException(
                "the context already tracks entities or has a transaction; load and change entities in the callback");
        }

        Guid key = KeyOf(consumer, id);
        return context.Database.CreateExecutionStrategy()
            .ExecuteAsync(cancel => AttemptAsync(context, key, apply, cancel), token);
    }

    /// <summary>Stored in applications' databases: must never change.</summary>
    internal static Guid KeyOf(string consumer, string id) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes($"{consumer.Length}:{consumer}{id}")).AsSpan(0, 16), true);

    private async Task<bool> AttemptAsync(DbContext context, Guid key, Func<Task> apply, CancellationToken token)
    {
        if (await IsAppliedAsync().ConfigureAwait(false))
            return false;

        try
        {
            var transaction = await context.Database.BeginTransactionAsync(token).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                // Inserted first, so that a concurrent delivery waits at the primary key and never runs its callback.
                context.Add(new InboxEntry { Id = key, AppliedAt = client.Clock.GetUtcNow().ToUnixTimeMilliseconds() });
                await context.SaveChangesAsync(token).ConfigureAwait(false);
                await apply().ConfigureAwait(false);
                await context.SaveChangesAsync(token).ConfigureAwait(false);
                await transaction.CommitAsync(token).ConfigureAwait(false);
                return true;
            }
        }
        catch (DbUpdateException)
        {
            if (await IsAppliedAsync().ConfigureAwait(false))
                return false;
            throw;
        }
        finally
        {
            context.ChangeTracker.Clear();
        }

        Task<bool> IsAppliedAsync() => Database.RowsOf<InboxEntry>(context).AnyAsync(entry => entry.Id == key, token);
    }
}
