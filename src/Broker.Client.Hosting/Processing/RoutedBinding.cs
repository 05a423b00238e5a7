using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>Selects a record's handler by its message type.</summary>
/// <param name="routes">By stable name, or by <see cref="MessageClasses.NameOf"/>.</param>
/// <param name="skipped">Null if a record of another type fails.</param>
internal sealed class RoutedBinding(string header, Dictionary<string, IHandlerBinding> routes, SkippedTypes? skipped)
    : IHandlerBinding
{
    /// <summary>The call for a record that has no handler.</summary>
    public static Func<IServiceProvider, CancellationToken, Task> Skip { get; } = (_, _) => Task.CompletedTask;

    /// <summary>The keys of the routes without a stable name, by the bare name of their class.</summary>
    public required ILookup<string, string> ByClassName { get; init; }

    public bool TakesBatches => false;

    public bool Skips(PendingRecord record)
    {
        try
        {
            return skipped is not null && !Array.Exists(NamesOf(record.Raw), routes.ContainsKey);
        }
        catch (FormatException)
        {
            return false;
        }
    }

    public void Resolve(IServiceProvider scope)
    {
        foreach (IHandlerBinding route in routes.Values)
            route.Resolve(scope);
    }

    public ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
        PendingRecord[] batch, CancellationToken token)
    {
        string[] names = NamesOf(batch[0].Raw);
        foreach (string name in names)
        {
            if (routes.TryGetValue(name, out IHandlerBinding? route))
                return route.BindAsync(batch, token);
        }

        if (skipped is null)
            throw new FormatException($"message type '{names[0]}' has no handler; add one, or call IgnoreOthers");
        skipped.Add(names[0], batch[0]);
        return new(Skip);
    }

    /// <summary>Whether a type argument, as in <c>Envelope&lt;JsonElement&gt;</c>, stands for any class.</summary>
    private static bool IsUntyped(string name) => name.Split('(', ',', ')').Skip(1)
        .Any(argument => argument is "Object" or "JsonElement" or "JsonNode" or "JsonObject" or "JsonDocument");

    /// <summary>The routes that may take a record, the most specific first.</summary>
    private string[] NamesOf(ConsumedRecord<byte[], byte[]> raw)
    {
        string type = Encoding.UTF8.GetString(raw.Headers.LastOrDefault(each => each.Key == header).Value
            ?? throw new FormatException($"the record has no header '{header}'; send it with WithMessageType"));
        if (MessageClasses.Read(raw.Headers) is [var own, .. var bases] && MessageClasses.WithoutArguments(own) == type)
        {
            if (routes.ContainsKey(own) || !IsUntyped(own))
                return [own, type, .. ByClassName[type].Where(IsUntyped), .. bases];
        }

        if (routes.ContainsKey(type))
            return [type];
        return ByClassName[type].Count() <= 1 ? [type, .. ByClassName[type]] : throw new FormatException(
            $"message type '{type}' lacks type arguments, and matches {string.Join(" and ", ByClassName[type])}; "
            + $"upgrade its producer, or add a handler for such records with On(\"{type}\")");
    }
}

/// <summary>Counts the records that have no handler, and logs each of their types once. Thread-safe.</summary>
internal sealed class SkippedTypes(string group, ILogger log)
{
    // The names come from records, so further ones share a log line and a time series.
    private const int MaxTypes = 100;
    private const int MaxNameLength = 200;

    private readonly ConcurrentDictionary<string, bool> _seen = [];

    public void Add(string type, PendingRecord record)
    {
        type = type[..Math.Min(type.Length, MaxNameLength)];
        if (!_seen.ContainsKey(type) && _seen.Count >= MaxTypes)
            type = "(other)";
        if (_seen.TryAdd(type, true))
            log.TypeSkipped(group, type, record.ToString());
        TagList tags = HandlerTelemetry.Tags(group, record, null);
        tags.Add("message.type", type);
        HandlerTelemetry.Skipped.Add(1, tags);
    }
}
