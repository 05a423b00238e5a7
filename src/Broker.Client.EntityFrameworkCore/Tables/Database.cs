using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>Runs background operations on the application's database, each in a context of its own.</summary>
internal sealed class Database(Type contextType, IServiceScopeFactory scopes)
{
    public string Name => contextType.Name;

    public async Task<T> RunAsync<T>(Func<DbContext, Task<T>> operation)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var context = (DbContext)scope.ServiceProvider.GetRequiredService(contextType);
            return await operation(context).ConfigureAwait(false);
        }
    }

    /// <summary>All rows of a table. A filter that the application puts on every entity must not hide any.</summary>
    public static IQueryable<TRow> RowsOf<TRow>(DbContext context)
        where TRow : class => context.Set<TRow>().IgnoreQueryFilters().AsNoTracking();

    /// <summary>Throws unless the context's model has the entity. Does not connect to the database.</summary>
    public Task RequireAsync<TEntity>(string method) => RunAsync(context => Task.FromResult(
        context.Model.FindEntityType(typeof(TEntity)) ?? throw new InvalidOperationException(
            $"{Name} lacks a table; call modelBuilder.{method}() in OnModelCreating, and add a migration")));
}
