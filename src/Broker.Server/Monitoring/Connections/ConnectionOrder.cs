using System.Globalization;
using Broker.Protocol.Admin.Connections;

namespace Broker.Server.Monitoring.Connections;

/// <summary>Sorts and pages connections. Each broker does that for its own, and one merges their pages.</summary>
internal static class ConnectionOrder
{
    // Durations sort by the time at which they began, so that a cursor stays valid while they grow.
    private static readonly Dictionary<string, Func<ConnectionDescription, string>> Values = new()
    {
        ["user"] = each => $"{each.Principal}\u0001{each.ClientId}",
        ["client_id"] = each => each.ClientId ?? "",
        ["protocol"] = each => each.Protocol,
        ["broker"] = each => Digits(each.Broker),
        ["address"] = each => each.Address,
        ["software"] = each => each.Software ?? "",
        ["age"] = each => Digits(long.MaxValue - each.ConnectedAt),
        ["idle"] = each => Digits(long.MaxValue - Math.Max(0, each.ConnectedAt + each.AgeMs - each.IdleMs)),
        ["in_flight"] = each => Digits(each.RequestsInFlight),
    };

    public static IEnumerable<string> Sorts => Values.Keys;

    /// <param name="request">Its sort is one of <see cref="Sorts"/>, and its limit is positive.</param>
    /// <param name="hasMore">Whether matches follow the given ones.</param>
    public static ConnectionPage PageOf(
        IEnumerable<ConnectionDescription> matches, ListConnectionsRequest request, int total, bool hasMore)
    {
        (Func<ConnectionDescription, string> valueOf, int sign) = (Values[request.Sort], request.Descending ? -1 : 1);
        List<Row> rest =
        [
            .. matches.Select(each => new Row($"{valueOf(each)}\u0001{each.Id}", each))
                .Where(row => request.After is null || sign * string.CompareOrdinal(row.Key, request.After) > 0),
        ];
        rest.Sort((left, right) => sign * string.CompareOrdinal(left.Key, right.Key));
        int count = Math.Min(rest.Count, request.Limit);
        string? next = count > 0 && (hasMore || count < rest.Count) ? rest[count - 1].Key : null;
        return new(rest[..count].ConvertAll(row => row.Connection), total, next, []);
    }

    private static string Digits(long value) => value.ToString("D19", CultureInfo.InvariantCulture);

    private sealed record Row(string Key, ConnectionDescription Connection);
}
