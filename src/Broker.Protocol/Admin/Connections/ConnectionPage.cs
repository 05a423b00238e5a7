namespace Broker.Protocol.Admin.Connections;

/// <summary>One page of the client connections.</summary>
/// <param name="Total">The number of matches on all pages.</param>
/// <param name="Next">Selects the next page; null on the last.</param>
/// <param name="Unavailable">
/// The brokers whose connections may be missing: they did not respond, or below feature level 12 reported only Kafka's.
/// </param>
internal sealed record ConnectionPage(
    IReadOnlyList<ConnectionDescription> Items, int Total, string? Next, IReadOnlyList<int> Unavailable);
