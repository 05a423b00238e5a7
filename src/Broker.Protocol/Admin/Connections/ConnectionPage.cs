namespace Broker.Protocol.Admin.Connections;

/// <summary>One page of the client connections.</summary>
/// <param name="Total">The number of matches on all pages.</param>
/// <param name="Next">Selects the next page; null on the last.</param>
/// <param name="Unavailable">The brokers that did not respond, so their connections may be missing.</param>
internal sealed record ConnectionPage(
    IReadOnlyList<ConnectionDescription> Items, int Total, string? Next, IReadOnlyList<int> Unavailable);
