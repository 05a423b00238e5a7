using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>
/// Each host's latest <see cref="Comparison"/>, under <c>sites/comparisons/</c> of the store. It outlasts the logs that
/// it describes. Thread-safe.
/// </summary>
internal sealed class Comparisons(IObjectStore store)
{
    private const string Prefix = "sites/comparisons/";

    /// <summary>A running host compares the ends of its logs within this time.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public async Task WriteAsync(string site, Comparison comparison, CancellationToken cancellation) =>
        (await store.PutAsync($"{Prefix}{site}/{comparison.Broker}", comparison.Encode(), cancellation))
        .ThrowIfFailed();

    /// <summary>Those of a retired cluster's hosts that the store delivers, by broker.</summary>
    public async Task<Comparison[]> ReadAsync(ClusterId cluster, CancellationToken cancellation)
    {
        List<Comparison> found = [];
        foreach (ObjectInfo each in (await store.ListAllAsync(Prefix, cancellation)).OrThrow())
        {
            if (await store.WithoutLongRetries.GetAsync(each.Key, cancellation) is { IsOk: true } read
                && Comparison.Decode(read.Value, $"{store.Url}/{each.Key}") is { } comparison
                && comparison.Cluster.Root() == cluster.Root())
            {
                found.Add(comparison);
            }
        }

        return [.. found.OrderBy(each => each.Broker)];
    }

    /// <summary>Waits briefly for the brokers that were running, and returns why a switch is not lossless.</summary>
    /// <param name="point">The one that the switch promoted.</param>
    /// <returns>Null if every broker of the old cluster has found all its records in the point.</returns>
    public async Task<string?> FindLossAsync(BackupPoint point, TimeProvider time, CancellationToken cancellation)
    {
        ClusterImage image = point.DecodeImage();
        for (long began = time.GetTimestamp(); ; await Task.Delay(2 * SiteLog.FastPollInterval, time, cancellation))
        {
            Comparison[] found = await ReadAsync(point.Cluster, cancellation);
            BrokerId[] silent = [.. image.Brokers.Keys.Except(found.Select(each => each.Broker))];
            if (Array.Exists(silent, image.IsAlive) && time.GetElapsedTime(began) < Timeout)
                continue;

            string[] losses =
            [
                .. found.Where(each => !each.HasFoundAll).Select(each => $"broker {each.Broker} {each.Summary}"),
                .. silent.Select(broker => $"broker {broker} has not compared its logs with the backup yet"),
            ];
            return losses is [] ? null : string.Join("; ", losses);
        }
    }
}
