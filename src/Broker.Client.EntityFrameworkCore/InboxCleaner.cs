using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>Deletes inbox entries after their retention, in short transactions.</summary>
internal sealed class InboxCleaner(Database database, InboxOptions options, TimeProvider clock, ILogger logger)
    : BackgroundService
{
    private const int BatchSize = 5000;
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public override async Task StartAsync(CancellationToken token)
    {
        await database.RequireAsync<InboxEntry>(nameof(BrokerTables.AddInbox)).ConfigureAwait(false);
        await base.StartAsync(token).ConfigureAwait(false);
    }

    internal async Task CleanAsync(CancellationToken token)
    {
        long before = clock.GetUtcNow().ToUnixTimeMilliseconds() - (long)options.Retention.TotalMilliseconds;
        int deleted;
        do
        {
            deleted = await database.RunAsync(context => Database.RowsOf<InboxEntry>(context)
                .Where(entry => entry.AppliedAt < before).OrderBy(entry => entry.AppliedAt).Take(BatchSize)
                .ExecuteDeleteAsync(token)).ConfigureAwait(false);
        }
        while (deleted == BatchSize);
    }

    protected override async Task ExecuteAsync(CancellationToken token)
    {
        using PeriodicTimer timer = new(Interval, clock);
        while (await timer.WaitForNextTickAsync(token).ConfigureAwait(false))
        {
            try
            {
                await CleanAsync(token).ConfigureAwait(false);
            }
            catch (Exception e) when (!token.IsCancellationRequested)
            {
                OutboxLog.CleanupFailed(logger, database.Name, e);
            }
        }
    }
}
