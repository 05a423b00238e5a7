namespace Broker.Server.Monitoring;

/// <summary>One page of a broker's client connections, oldest first.</summary>
/// <param name="Total">The number of matches on all pages.</param>
internal sealed record ConnectionReport(ConnectionSummary[] Connections, int Total, bool HasMore)
{
    public static ConnectionReport Of(IEnumerable<ConnectionSummary> open, ConnectionQuery query)
    {
        ConnectionSummary[] matches = [.. open.Where(each => each.Contains(query.Search))];
        ConnectionSummary[] rest = [.. matches.Where(each => each.Id > query.After).OrderBy(each => each.Id)];
        return new([.. rest.Take(query.Limit)], matches.Length, rest.Length > query.Limit);
    }
}

/// <param name="After">The id of the previous page's last connection, or 0.</param>
internal sealed record ConnectionQuery(string Search, long After, int Limit);

/// <param name="Id">Counts from 1 in each run of the broker.</param>
/// <param name="Principal">Null until the client has authenticated.</param>
/// <param name="ClientId">The client id of the latest request.</param>
/// <param name="Software">The name and version of the client library, if it sent them.</param>
/// <param name="IdleMs">The time since the latest request or response.</param>
internal sealed record ConnectionSummary(
    long Id,
    string Listener,
    string Address,
    string? Principal,
    string? ClientId,
    string? Software,
    long AgeMs,
    long IdleMs,
    int RequestsInFlight)
{
    private const int MaxTextLength = 256;

    /// <summary>Limits text that a client chooses, without splitting a surrogate pair.</summary>
    public static string? Shorten(string? text) => text is { Length: > MaxTextLength }
        ? text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)]
        : text;

    public bool Contains(string search) => ((string?[])[Listener, Address, Principal, ClientId, Software])
        .Any(text => text?.Contains(search, StringComparison.OrdinalIgnoreCase) == true);
}
