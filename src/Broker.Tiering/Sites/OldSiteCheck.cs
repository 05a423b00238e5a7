using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Sites;

/// <summary>What a connection to an address has found.</summary>
internal enum AddressState
{
    /// <summary>No response, or one that is not a broker's. A lost host and a broken link look alike.</summary>
    Unknown,

    /// <summary>The host has refused the connection.</summary>
    Closed,

    /// <summary>It responds to a Kafka client.</summary>
    Serving,
}

/// <summary>Connects to an address, and returns within a few seconds.</summary>
internal delegate Task<AddressState> AddressProbe(HostAndPort address, CancellationToken cancellation);

/// <summary>
/// Whether the brokers that a failover replaces are stopped. Their silence in the store does not show that: a site that
/// cannot reach the store still acknowledges records, unless it has a lease.
/// </summary>
/// <param name="Serving">How the site has shown that it runs; null if it has not.</param>
/// <param name="Doubt">Why it may run unnoticed; null if its brokers are stopped, or it has a lease.</param>
internal sealed record OldSiteCheck(string? Serving, string? Doubt)
{
    private const int Width = 64;

    /// <summary>Why the failover needs <see cref="FailoverRequest.Force"/>; null if it does not.</summary>
    public string? Refusal => Serving is null ? null : $"{Serving}. To fail over anyway, add --force";

    /// <summary>Why it needs <see cref="FailoverRequest.IsOldSiteStopped"/>; null if it does not.</summary>
    public string? Question => Doubt is null || Serving is not null ? null
        : $"{Doubt}. A site that cannot reach the store still acknowledges records, which the new site would lack";

    /// <summary>Tries the addresses that the site's brokers have in its latest point.</summary>
    public static async Task<OldSiteCheck> RunAsync(
        SiteSurvey survey, AddressProbe probe, CancellationToken cancellation)
    {
        BrokerRegistration[] brokers = survey.IsPointOfActiveCluster ? [.. survey.Image.Brokers.Values] : [];
        (BrokerId Broker, HostAndPort Address, bool IsPeer)[] addresses =
        [
            .. brokers.SelectMany(each => each.Listeners, (each, listener) => (each.Id, listener.Address, false)),
            .. brokers.Select(each => (each.Id, each.Peer, true)),
        ];
        var states = new AddressState[addresses.Length];
        await Concurrently.ForEachAsync(
            [.. Enumerable.Range(0, addresses.Length)], Width,
            async at => states[at] = await probe(addresses[at].Address, cancellation));

        // A broker that is starting or switching has only its peer port open, and may serve again.
        var found = addresses.Zip(states, (each, state) => (each.IsPeer, State: state,
            Name: $"broker {each.Broker} of site '{survey.Record.Site}' at {each.Address}")).ToArray();
        return new(
            found.Where(each => each is { IsPeer: false, State: AddressState.Serving })
                .Select(each => $"{each.Name} still serves clients").FirstOrDefault(),
            survey.Record.Lease > TimeSpan.Zero ? null
            : found is [] ? $"no backup point has the addresses of site '{survey.Record.Site}'"
            : found.Where(each => each.State != AddressState.Closed)
                .Select(each => $"{each.Name} may still be running").FirstOrDefault());
    }
}
