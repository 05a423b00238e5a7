using System.Text;

namespace Broker.Client.Hosting.Processing;

/// <summary>Selects a record's handler by its message type.</summary>
internal sealed class RoutedBinding(string header, Dictionary<string, IHandlerBinding> routes, bool ignoresOthers)
    : IHandlerBinding
{
    public bool TakesBatches => false;

    public void Resolve(IServiceProvider scope)
    {
        foreach (IHandlerBinding route in routes.Values)
            route.Resolve(scope);
    }

    public ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
        PendingRecord[] batch, CancellationToken token)
    {
        string type = Encoding.UTF8.GetString(batch[0].Raw.Headers.LastOrDefault(each => each.Key == header).Value
            ?? throw new FormatException($"the record has no header '{header}'; send it with WithMessageType"));
        return routes.TryGetValue(type, out IHandlerBinding? route) ? route.BindAsync(batch, token)
            : ignoresOthers ? new((_, _) => Task.CompletedTask)
            : throw new FormatException($"message type '{type}' has no handler; add one, or call IgnoreOthers");
    }
}
