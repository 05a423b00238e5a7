using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore.Relay;

internal sealed record Backlog(DateTimeOffset? Oldest, bool IsFull);

/// <summary>
/// The relay's queries. Transactions commit out of id order, so there is no cursor: every read starts at the lowest
/// id, and rows are deleted by their exact ids.
/// </summary>
internal sealed class OutboxTable(Database database, OutboxOptions options)
{
    /// <summary>Throws if the model would reorder or misdirect records. It saves nothing.</summary>
    public Task RequireSuitableModelAsync() => database.RunAsync(context =>
    {
        var row = context.Add(new OutboxRecord { Topic = "", Headers = [] });
        if (!row.Property(each => each.Id).IsTemporary)
            throw Unsuitable("assigns the ids of broker_outbox itself, which would reorder records", "key");
        if (BrokerTables.ChangesNames(row.Property(each => each.Topic).Metadata))
            throw Unsuitable("converts the names in broker_outbox, which would send records to other topics", "string");
        return Task.FromResult(true);

        InvalidOperationException Unsuitable(string cause, string subject) => new(
            $"{database.Name} {cause}; exclude {nameof(OutboxRecord)} from the code that configures every {subject}, "
            + "and add a migration");
    });

    public Task<List<OutboxRecord>> ReadAsync(int limit, ICollection<RecordScope> except, CancellationToken token) =>
        database.RunAsync(async context =>
        {
            List<string> topics = [.. except.Where(scope => scope.OrderingKey is null).Select(scope => scope.Topic)];
            List<long> keys = [.. except.Select(scope => scope.OrderingKey).OfType<long>()];
            IQueryable<OutboxRecord> rows = Rows(context);
            if (except.Count > 0)
                rows = rows.Where(row => !topics.Contains(row.Topic) && !keys.Contains(row.OrderingKey));
            var sizes = await rows.Select(row => new { row.Id, row.Size }).Take(limit)
                .ToListAsync(token).ConfigureAwait(false);

            long bytes = 0;
            var fitting = sizes.TakeWhile((row, index) => (bytes += row.Size) <= options.MaxBatchBytes || index == 0);
            List<long> ids = [.. fitting.Select(row => row.Id)];
            return ids.Count == 0 ? [] : await WithIds(Rows(context), ids).ToListAsync(token).ConfigureAwait(false);
        });

    public Task<List<OutboxRecord>> ReadFirstAsync(RecordScope scope, CancellationToken token) =>
        database.RunAsync(context => Rows(context)
            .Where(row => row.Topic == scope.Topic)
            .Where(row => scope.OrderingKey == null || row.OrderingKey == scope.OrderingKey)
            .Take(1).ToListAsync(token));

    public Task DeleteAsync(List<long> ids, CancellationToken token) =>
        database.RunAsync(context => WithIds(Database.RowsOf<OutboxRecord>(context), ids).ExecuteDeleteAsync(token));

    public Task<Backlog> MeasureAsync(CancellationToken token) => database.RunAsync(async context =>
    {
        var oldest = await Rows(context).Select(row => new { row.Id, row.CreatedAt })
            .FirstOrDefaultAsync(token).ConfigureAwait(false);
        if (oldest is null)
            return new Backlog(null, false);

        // The rows are counted only if their ids span the limit.
        int others = options.MaxPendingRecords - 1;
        long lastId = oldest.Id + others;
        bool isFull = await Rows(context).MaxAsync(row => (long?)row.Id, token).ConfigureAwait(false) >= lastId
            && await Rows(context).Skip(others).AnyAsync(token).ConfigureAwait(false);
        return new Backlog(DateTimeOffset.FromUnixTimeMilliseconds(oldest.CreatedAt), isFull);
    });

    private static IQueryable<OutboxRecord> Rows(DbContext context) =>
        Database.RowsOf<OutboxRecord>(context).OrderBy(row => row.Id);

    private static IQueryable<OutboxRecord> WithIds(IQueryable<OutboxRecord> rows, List<long> ids) =>
        rows.Where(row => EF.Parameter(ids).Contains(row.Id));
}
