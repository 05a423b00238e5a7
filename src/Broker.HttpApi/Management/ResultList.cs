using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.HttpApi.Pipeline;
using Broker.Metadata.Exchanges.Policies;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Management;

/// <summary>Filters, sorts, pages and writes a list as RabbitMQ does. It renders one item at a time.</summary>
internal static class ResultList
{
    private const int DefaultPageSize = 100;
    private const int MaxPageSize = 500;
    private const int FlushBytes = 32 << 10;

    private static readonly Comparer<JsonNode?> Order = Comparer<JsonNode?>.Create((left, right) =>
        (NumberOf(left), NumberOf(right)) is ({ } first, { } second)
            ? first.CompareTo(second)
            : string.CompareOrdinal($"{left}", $"{right}"));

    /// <summary>Applies the <c>name</c> parameter, which RabbitMQ reads only together with <c>page</c>.</summary>
    public static T[] Filter<T>(ManagementCall call, IEnumerable<T> items, Func<T, string> nameOf)
    {
        if (call.Query("page") is null || call.Query("name") is not { } name)
            return [.. items];
        if (!call.Has("use_regex"))
            return [.. items.Where(each => nameOf(each).Contains(name, StringComparison.OrdinalIgnoreCase))];
        string pattern = $"(?i){name}";
        return PolicyPattern.Check(pattern) is { } problem
            ? throw ManagementErrors.Invalid($"the name filter is invalid: {problem}")
            : [.. items.Where(each => PolicyPattern.Matches(pattern, nameOf(each)))];
    }

    /// <summary>For a list that has pages.</summary>
    public static Task WriteAsync<T>(
        ManagementCall call, T[] all, Func<T, string> nameOf, Func<T, JsonObject> render) =>
        WriteAsync(call, Filter(call, all, nameOf), _ => Task.FromResult(render), all.Length);

    /// <summary>For a list that has no pages.</summary>
    public static Task WriteAsync<T>(ManagementCall call, T[] all, Func<T, JsonObject> render) =>
        WriteAsync(call, all, _ => Task.FromResult(render), total: null);

    /// <param name="prepare">Gets the items that must be rendered: without a sort key, only those of the page.</param>
    /// <param name="total">The number of items before the filter; null for a list that has no pages.</param>
    public static async Task WriteAsync<T>(
        ManagementCall call, IReadOnlyCollection<T> filtered, Func<T[], Task<Func<T, JsonObject>>> prepare, int? total)
    {
        IEnumerable<T> items = filtered;
        Func<T, JsonObject>? render = null;
        if (call.Query("sort") is { } key)
        {
            render = await prepare([.. filtered]);
            items = filtered.OrderBy(each => ValueAt(render(each), key), Order);
        }

        items = call.Has("sort_reverse") ? items.Reverse() : items;
        JsonObject? envelope = null;
        if (total is not null && call.Query("page") is { } number)
        {
            (int page, int size) = (Parse(number), Parse(call.Query("page_size") ?? $"{DefaultPageSize}"));
            int pages = size is < 1 or > MaxPageSize || page < 1
                ? throw ManagementErrors.Of(
                    400, "invalid_pagination_parameters", $"Pages start at 1, and have 1 to {MaxPageSize} items")
                : (filtered.Count + size - 1) / size;
            if ((page - 1L) * size > filtered.Count)
                throw ManagementErrors.Of(400, "page_out_of_range", $"There are only {pages} page(s)");
            items = items.Skip((page - 1) * size).Take(size);
            envelope = new()
            {
                ["filtered_count"] = filtered.Count,
                ["item_count"] = Math.Min(size, filtered.Count - ((page - 1) * size)),
                ["page"] = page,
                ["page_count"] = pages,
                ["page_size"] = size,
                ["total_count"] = total,
            };
        }

        render ??= await prepare([.. items]);
        string? columns = call.Query("columns");
        IEnumerable<JsonObject> rendered = items.Select(each => Select(render(each), columns));
        await (envelope is null
            ? StreamAsync(call, json => WriteItemsAsync(call, json, rendered))
            : WriteSectionsAsync(call, envelope, ("items", rendered)));
    }

    /// <summary>Writes an object that also has long lists.</summary>
    public static Task WriteSectionsAsync(
        ManagementCall call, JsonObject head, params (string Key, IEnumerable<JsonObject> Items)[] lists) =>
        StreamAsync(call, async json =>
        {
            json.WriteStartObject();
            foreach ((string key, JsonNode? value) in head)
            {
                json.WritePropertyName(key);
                value!.WriteTo(json);
            }

            foreach ((string key, IEnumerable<JsonObject> items) in lists)
            {
                json.WritePropertyName(key);
                await WriteItemsAsync(call, json, items);
            }

            json.WriteEndObject();
        });

    /// <param name="columns">Separated by commas. A dot selects a part of a nested object. Null for all.</param>
    public static JsonObject Select(JsonObject item, string? columns)
    {
        if (columns is not null)
            Keep(item, columns.Split(','));
        return item;

        static void Keep(JsonObject parent, string[] paths)
        {
            foreach ((string key, JsonNode? value) in parent.Where(each => !paths.Contains(each.Key)).ToArray())
            {
                string[] inner = [.. from path in paths
                                     where path.StartsWith($"{key}.", StringComparison.Ordinal)
                                     select path[(key.Length + 1)..]];
                if (inner is [])
                    parent.Remove(key);
                else if (value is JsonObject child)
                    Keep(child, inner);
            }
        }
    }

    private static async Task StreamAsync(ManagementCall call, Func<Utf8JsonWriter, Task> write)
    {
        HttpResponse response = call.Api.Http.Response;
        response.ContentType = JsonBody.MediaType;
        await using Utf8JsonWriter json = new(response.Body, ManagementCall.Writing);
        await write(json);
    }

    private static async Task WriteItemsAsync(ManagementCall call, Utf8JsonWriter json, IEnumerable<JsonObject> items)
    {
        json.WriteStartArray();
        foreach (JsonObject item in items)
        {
            item.WriteTo(json);
            if (json.BytesPending >= FlushBytes)
                await json.FlushAsync(call.Api.Token);
        }

        json.WriteEndArray();
    }

    private static int Parse(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int value) ? value : 0;

    // A copy, so that the key does not keep the whole item in memory.
    private static JsonNode? ValueAt(JsonNode? item, string path) =>
        path.Split('.').Aggregate(item, (parent, key) => (parent as JsonObject)?[key])?.DeepClone();

    private static double? NumberOf(JsonNode? value) => value?.GetValueKind() == JsonValueKind.Number
        ? double.Parse(value.ToJsonString(), CultureInfo.InvariantCulture)
        : null;
}
