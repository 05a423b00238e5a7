namespace Broker.Protocol.Admin.Connections;

/// <summary>Selects one page of the client connections. A filter that is null matches all of them.</summary>
/// <param name="Search">Text in the user, client id, address, software, listener or virtual host, in any case.</param>
/// <param name="User">The exact user name, with or without <c>User:</c>.</param>
/// <param name="ClientId">The exact client id.</param>
/// <param name="Protocol">One of the constants of <see cref="ConnectionDescription"/>.</param>
/// <param name="Broker">A broker id.</param>
/// <param name="Sort">
/// <c>user</c>, <c>client_id</c>, <c>protocol</c>, <c>broker</c>, <c>address</c>, <c>software</c>, <c>age</c>,
/// <c>idle</c> or <c>in_flight</c>.
/// </param>
/// <param name="After">The previous page's <see cref="ConnectionPage.Next"/>.</param>
/// <param name="Limit">From 1 to 1,000.</param>
internal sealed record ListConnectionsRequest(
    string? Search = null,
    string? User = null,
    string? ClientId = null,
    string? Protocol = null,
    int? Broker = null,
    string Sort = "user",
    bool Descending = false,
    string? After = null,
    int Limit = 1000);
