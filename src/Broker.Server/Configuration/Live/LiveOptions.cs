using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// A broker's effective options. Per-broker dynamic configs override cluster-wide ones, which override the static
/// configuration. They are derived from the image, so a change needs no notification. Any thread.
/// </summary>
public sealed class LiveOptions(BrokerOptions own)
{
    private volatile Reading _last = new(ClusterImage.Empty.BrokerConfigs, own);

    /// <summary>The static configuration that the broker was started with.</summary>
    public BrokerOptions Own => own;

    /// <summary>
    /// The effective options at this image. Cheap: they are recomputed only if its broker configs changed.
    /// </summary>
    public BrokerOptions At(ClusterImage image)
    {
        Reading last = _last;
        if (!ReferenceEquals(last.Configs, image.BrokerConfigs))
            _last = last = new Reading(image.BrokerConfigs, Read(image));
        return last.Options;
    }

    // A value that this version cannot parse was set by a newer one that allows more, and is ignored.
    private BrokerOptions Read(ClusterImage image) =>
        image.ConfigsOf(BrokerId.None).Concat(image.ConfigsOf(own.Id)).Aggregate(
            own, (options, config) => DynamicSettings.Find(config.Key)?.Set(options, config.Value) ?? options);

    private sealed record Reading(
        ImmutableSortedDictionary<BrokerId, ImmutableSortedDictionary<string, string>> Configs, BrokerOptions Options);
}
