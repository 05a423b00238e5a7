using Microsoft.Extensions.DependencyInjection;

namespace Broker.Client.Hosting.Processing;

/// <summary>Resolves a handler and its middleware from a call's scope, and runs them. Thread-safe.</summary>
/// <param name="middleware">The first is the outermost.</param>
internal sealed class HandlerPipeline<THandler>(string group, Type[] middleware)
    where THandler : notnull
{
    /// <summary>Throws if any of them can't be created.</summary>
    public void Resolve(IServiceProvider scope) =>
        Array.ForEach([typeof(THandler), .. middleware], type => scope.GetRequiredService(type));

    public Task RunAsync<TKey, TValue>(
        IServiceProvider scope, ConsumedRecord<TKey, TValue>[] records, Func<THandler, Task> call,
        CancellationToken token)
    {
        HandlerContext? context =
            middleware.Length == 0 ? null : new(group, typeof(THandler), Array.ConvertAll(records, Boxed));
        return NextAsync(0);

        // The handler is created last, so that middleware can prepare its scoped dependencies.
        Task NextAsync(int index) => index == middleware.Length
            ? call(scope.GetRequiredService<THandler>())
            : ((IHandlerMiddleware)scope.GetRequiredService(middleware[index]))
                .InvokeAsync(context!, () => NextAsync(index + 1), token);
    }

    private static ConsumedRecord<object?, object?> Boxed<TKey, TValue>(ConsumedRecord<TKey, TValue> record) => new()
    {
        Partition = record.Partition,
        Offset = record.Offset,
        Timestamp = record.Timestamp,
        Key = record.HasKey ? record.Key : null,
        Value = record.IsTombstone ? null : record.Value,
        HasKey = record.HasKey,
        IsTombstone = record.IsTombstone,
        Headers = record.Headers,
    };
}
