using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Extensions;

namespace Broker.Tiering.Stores;

/// <summary>
/// Checks that the brokers see the same store. A <c>file://</c> URL can name another directory on each of them, and
/// records that were moved there would be unreadable on all the others.
/// </summary>
internal sealed class ClaimWitnesses
{
    /// <summary>The request is a generation. The response is that claim's content, or empty.</summary>
    private static readonly PeerCall<string, string> Call = new(PeerMethods.ReadClaim, PeerCodec.Text, PeerCodec.Text);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly StorageHost _host;

    public ClaimWitnesses(StorageHost host, IObjectStore store)
    {
        _host = host;
        host.Mesh.Serve(Call, async (_, generation, token) =>
        {
            string key = OwnerObjects.KeyOf(long.Parse(generation, CultureInfo.InvariantCulture));
            return await OwnerObjects.ReadAsync(store, key, token) is { IsOk: true } read ? read.Value : "";
        });
    }

    /// <summary>Empty if a majority of both the voters and the live brokers has read the claim.</summary>
    /// <returns>The brokers that have not read it.</returns>
    public async Task<BrokerId[]> FindMissingAsync(StoreClaim claim, CancellationToken cancellation)
    {
        ClusterImage image = _host.Watch.Image;
        BrokerId[] live = [.. image.Brokers.Keys.Where(image.IsAlive)];
        BrokerId[] voters =
        [
            .. (_host.MetadataLog as IMetadataVoters)?.Voters
                ?? _host.Context.Options.MetadataVoters.Select(voter => voter.Id),
        ];
        var calls = live.Union(voters).Order().Select(broker => (Broker: broker, Seen: SeesAsync(broker))).ToArray();
        List<BrokerId> missing = [];
        foreach ((BrokerId broker, Task<bool> seen) in calls)
        {
            if (!await seen)
                missing.Add(broker);
        }

        return HasMajority(live) && HasMajority(voters) ? [] : [.. missing];

        bool HasMajority(BrokerId[] all) => 2 * all.Except(missing).Count() > all.Length;

        async Task<bool> SeesAsync(BrokerId broker) => broker == _host.Context.Options.Id
            || (await _host.Mesh.SendAsync(broker, Call, $"{claim.Generation}", CallTimeout, cancellation)).Value
                == OwnerObjects.ContentOf(claim.Cluster, claim.Token);
    }
}
